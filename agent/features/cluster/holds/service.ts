import { askMembers } from '#agent/platform/calls/ask-members.ts';
import type { Platform, Problem, Service } from '#agent/platform/feature.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import type { Holding } from '#agent/platform/workloads/workloads.ts';
import { advise } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import type { Millis } from '#core/time/time.ts';
import type { Holds } from './contract.ts';
import { Gate, type Situation, type WaitingChange } from './gate.ts';
import type { Hold } from './hold.ts';
import { HOLD_LIMITS } from './limits.ts';
import { LOCKS } from './port.ts';
import { overrideCommand } from './public/describe-wait.ts';
import { interruptionByMove } from './public/interruptions.ts';
import type { Interruption, Postponement } from './public/schemas.ts';
import { rulesOf, settings } from './settings.ts';
import { holdingItem } from '#agent/platform/inventory/item.ts';

export function start(platform: Platform): Service<'holds'> {
  const { members, rpc, clock, config } = platform;
  const locks = platform.machine.use(LOCKS);
  const gate = new Gate();
  platform.loop("reading the apps' lock files", { every: HOLD_LIMITS.scanMs }, async () => {
    locks.ofContainers();
    await locks.restoreLinks();
  });

  const observe = async (): Promise<Situation> => {
    const rules = rulesOf(config.read(settings));
    const ofHost = await readOrAssumeHeld('systemd-inhibit', () => locks.ofHost());
    const ofContainers = await readOrAssumeHeld('lock files', () => locks.ofContainers());
    // Loading the time zones costs memory, which a node without a window need not pay.
    const zone = rules.window === undefined ? 'UTC' : systemTimeZone();
    return { ...rules, holds: [...ofContainers, ...ofHost], now: clock.now(), zone };
  };
  const checkHere = async (interruption: Interruption): Promise<Postponement | null> =>
    gate.check(interruption, await observe());

  const check: Holds['check'] = (node, interruption, signal = platform.signal) =>
    node === members.self().aid ? checkHere(interruption) : rpc.call(node, 'holds.check', interruption, { signal });

  /** A node that misses this forgets the change when its next check is overdue. */
  const withdraw = (node: string, { what }: Interruption): void => {
    if (node === members.self().aid) gate.withdraw(what);
    else rpc.call(node, 'holds.withdraw', { what }).catch(() => undefined);
  };

  return {
    provides: {
      check,
      async wait(node, interruption, { signal, onWait }) {
        try {
          for (;;) {
            const postponement = await check(node, interruption, signal);
            if (postponement === null) return;
            onWait?.(postponement);
            await clock.sleep(postponement.retryMs, { signal });
          }
        } finally {
          if (signal.aborted) withdraw(node, interruption);
        }
      },
      async forEachFree(nodes, interruption, signal, work) {
        const remaining = new Set(nodes);
        try {
          for (;;) {
            for (const node of remaining) {
              if ((await check(node, interruption, signal)) !== null) continue;
              await work(node).finally(() => withdraw(node, interruption));
              remaining.delete(node);
            }
            if (remaining.size === 0) return;
            await clock.sleep(HOLD_LIMITS.retryMs, { signal });
          }
        } finally {
          if (signal.aborted) for (const node of remaining) withdraw(node, interruption);
        }
      },
      waitingChangeOf(app) {
        const change = gate.waiting(clock.mono()).findLast((each) => each.app === app);
        return change && describeChange(change);
      },
    },
    api: {
      'holds.list': async ({ node }, { signal }) => {
        const asked = node === undefined ? members.list() : [members.find(node)];
        const answers = await askMembers(asked, (aid) => rpc.call(aid, 'holds.read', {}, { signal }));
        return answers.map(({ node: name, value, error }) => ({
          node: name,
          error,
          ...(value ?? { holds: [], waiting: [], window: null }),
        }));
      },
      'holds.override': ({ node, app, dryRun }, { principal, signal }) =>
        platform.as(principal).rpc.call(members.find(node).aid, 'holds.override-here', { app, dryRun }, { signal }),
    },
    rpc: {
      'holds.check': checkHere,
      'holds.withdraw': ({ what }) => {
        gate.withdraw(what);
        return null;
      },
      'holds.read': async () => {
        const situation = await observe();
        const waiting = gate.waiting(situation.now.mono);
        return {
          holds: gate.views(situation),
          waiting: waiting.map(({ what, app = null, postponement }) => ({ what, app, waitsFor: postponement.text })),
          window: situation.window === undefined ? null : config.read(settings).window,
        };
      },
      'holds.override-here': async (input) => ({ node: members.self().name, ...gate.override(input, await observe()) }),
    },
    inventory: ({ outages }) =>
      outages.some(({ node }) => node.self) ? gate.waiting(clock.mono()).flatMap(holdingOf).map(holdingItem) : [],
    problems: () => {
      const now = clock.mono();
      return gate.waiting(now).map((change) => problemOf(change, members.self().name, now));
    },
  };
}

/**
 * Returns the holds that `read` finds. If the locks cannot be read, returns a single hold instead, which the limit and
 * an override end like any other.
 */
async function readOrAssumeHeld(
  kind: string,
  read: () => Promise<readonly Hold[]> | readonly Hold[],
): Promise<readonly Hold[]> {
  try {
    return await read();
  } catch (error) {
    return [{ id: kind, app: null, holder: `an unknown program (${kind} cannot be read: ${messageOf(error)})` }];
  }
}

function describeChange({ what, postponement }: WaitingChange): string {
  return printable(`${what} waits for ${postponement.text}`);
}

/** Returns, for `node drain`, the reason why an app is still on the node, if the waiting change is that app's move. */
function holdingOf(change: WaitingChange): readonly Holding[] {
  const { what, app } = change;
  const isMove = app !== undefined && what === interruptionByMove(app).what;
  return isMove ? [{ kind: 'hold', name: app, text: describeChange(change), blocks: true }] : [];
}

function problemOf(change: WaitingChange, node: string, now: Millis): Problem {
  const { what, app, postponement, endsAt } = change;
  const words = overrideCommand(node, app);
  const override = remedy('discards', words, ['holds.override', { node, ...(app !== undefined && { app }) }], {
    role: 'admin-key',
  });
  const limit = Number.isFinite(endsAt) ? `, at the latest in ${formatDuration(endsAt - now)}` : '';
  const when = postponement.reason === 'hold' ? `when the hold ends${limit}` : 'in the window';
  return {
    code: 'CHANGE_POSTPONED',
    severity: 'notice',
    subject: what,
    text: describeChange(change),
    ...advise`It continues by itself ${when}. To continue now, run ${override}.`,
    plain: { step: `It continues by itself ${when}.` },
  };
}
