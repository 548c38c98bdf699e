/** While faults affect only one machine and the owner does nothing, the reference promises what each app does. */
import type { App } from './app.ts';
import type { Period } from './fault-log.ts';
import type { SimMachine } from './machine.ts';
import { now, sleep } from './os/time.ts';
import type { World } from './world.ts';

/** The effects of a command, such as new copies, are complete after this time. */
const SETTLE_MS = 8_000;
/** The fence renews the leases of an agent that stalls for this long. */
const STALL_MS = 25_000;
/** A holder may need a new leader to renew its lease. */
const PAUSE_MS = 8_000;
/** By the holder's fault. */
const FAILOVER_MS = {
  // The apps have ports, and so wait for three minutes.
  reboot: 210_000,
  'power-cut': 25_000,
  unplug: 25_000,
  'sends-nothing': 25_000,
  'receives-nothing': 35_000,
  'agent-crash': 25_000,
  'disk-full': 35_000,
  'disk-missing': 35_000,
  'disk-hung': 90_000,
};

/** Where the app served when the owner was last active, or a fault explained a change. */
interface Baseline {
  readonly holder: SimMachine | undefined;
  readonly starts: number;
  readonly isServing: boolean;
}

export async function watchAvailability(world: World): Promise<never> {
  const baselines = new Map<App, Baseline>();
  const hasSpareVoter = world.machines.length > 2;
  const readyAt = now();
  const wasIdleAt = (time: number): boolean => world.ownerActiveAt <= readyAt || world.ownerActiveAt < time - SETTLE_MS;
  for (;;) {
    const faults = world.faults.recent(now());
    const machines = new Set(faults.flatMap((fault) => fault.machines));
    const [first] = faults;
    const isIntact = !world.faults.hasDestroyed && world.members.length === world.machines.length;
    const isPromised = isIntact && machines.size <= 1 && wasIdleAt(first?.from ?? now());
    const isBriefStall =
      faults.length === 1 && first.kind === 'agent-stall' && Math.min(now(), first.until) - first.from < STALL_MS;
    for (const app of world.apps) {
      const baseline = baselines.get(app);
      const isWatched = isPromised && baseline?.isServing === true && !hasReturned(app, baseline);
      if (isWatched && (isBriefStall || !machines.has(baseline.holder!))) checkUndisturbed(world, app, baseline);
      else baselines.set(app, { holder: app.holder, starts: app.starts.length, isServing: world.serves(app) });
      if (isPromised && hasSpareVoter && first !== undefined) checkFailover(world, app, first, faults);
    }
    await sleep(1_000);
  }
}

/** Whether the app has since started on another machine that it had left, as on its way home. */
function hasReturned({ starts }: App, baseline: Baseline): boolean {
  const machine = starts.slice(baseline.starts).at(-1)?.machine;
  const ranThere = starts.slice(0, baseline.starts).some((each) => each.machine === machine);
  return machine !== baseline.holder && ranThere;
}

function checkUndisturbed({ history }: World, app: App, { holder, starts }: Baseline): void {
  if (app.starts.length > starts)
    history.fail('restart-needs-fault', `${app.name} restarted, although ${holder!.name} had no fault`);
  if (now() - app.servedAt > PAUSE_MS)
    history.fail('restart-needs-fault', `${app.name} is paused, although ${holder!.name} had no fault`);
}

function checkFailover(
  { history, faults: log }: World,
  app: App,
  { kind, machines, from }: Period,
  faults: readonly Period[],
): void {
  // A holder is pinned while a voter is away, and needs a moment after its return.
  if (log.recent(from).some(({ until }) => until > from - SETTLE_MS && until < now())) return;
  const isOneLastingFault = faults.every((fault) => fault.kind === kind && fault.until > now());
  const isStuck = app.holder === machines[0] && app.servedAt >= from - 1_000 && app.wanted === 'running';
  if (isOneLastingFault && isStuck && now() - from > FAILOVER_MS[kind])
    history.fail('fails-over', `${app.name} has not left ${app.holder.name} after ${FAILOVER_MS[kind]} ms of ${kind}`);
}
