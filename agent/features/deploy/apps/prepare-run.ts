/** What `robonet app run` does around its command. It never changes the app's version. */
import type { AgentClient } from '#agent/api/client.ts';
import { approveHighRiskCommand } from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { errors } from '#agent/features/deploy/services/public/errors.ts';
import { runDeployment } from '#agent/features/deploy/services/public/deploy.ts';
import type { Target } from '#agent/features/deploy/services/public/deployment.ts';
import { viewOf } from '#agent/features/deploy/services/public/follow-deployment.ts';
import { approvalOf, type Guest } from '#agent/features/deploy/services/public/guest.ts';
import { patienceFor } from '#agent/features/deploy/services/public/patience.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { stoppedContainers, withNeeded } from '#agent/features/deploy/services/public/stopped-containers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { neededBy } from '#agent/platform/workloads/container-spec.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { containerNames } from './find-app.ts';
import { guestOf, type InactiveService } from './inactive-service.ts';

const POLL_MS = 300;

interface Run {
  readonly app: ServiceView;
  readonly container: string;
  readonly inactive: InactiveService | undefined;
}

/** Where the command runs, and in what if not in a container of the app. */
export interface Place {
  readonly node?: string | undefined;
  readonly guest?: Guest | undefined;
}

/** Runs `command` once the container can run, and returns its exit code. A stopped app starts only what it needs. */
export async function whenRunnable(
  client: AgentClient,
  { app, container, inactive }: Run,
  invocation: Invocation,
  outer: VerbContext,
  command: (place: Place) => Promise<number>,
): Promise<number> {
  const { name, spec } = app;
  const context = { ...outer, output: outer.output.onStderr() };
  const deploy = (target: Target, detach: boolean): Promise<number> =>
    runDeployment({ name, target }, invocation.with([], { detach }), { ...context, output: context.output.muted() });
  const guest = inactive && (await guestOf(client, app, inactive, context));
  const run = async (): Promise<number> =>
    command(guest === undefined ? {} : await placeOf(client, name, guest, invocation, context));
  const own = guest?.spec ?? spec.containers?.[container];
  const direct = own !== undefined && invocation.flag('deps') ? neededBy(own) : [];
  const absent = direct.find((each) => !containerNames(app).includes(each));
  if (absent !== undefined)
    throw new Fault(errors.serviceDefinitionRefused, `${container} depends on ${absent}, which ${name} does not run`, {
      next: `Start it with \`robonet app up ${absent}\`, or add --no-deps.`,
    });
  const containers = withNeeded(spec, direct).filter((each) => stoppedContainers(spec).includes(each));
  if (containers.length === 0 && spec.replicas > 0) return run();
  context.output.note(`Starting ${containers.join(', ') || `the network and volumes of ${name}`}.`);
  // Another container of the app may be failing, and this command may be its repair.
  const exit = await deploy({ kind: 'start', containers }, true);
  if (exit !== EXIT.ok) return exit;
  try {
    await awaitContainers(client, name, containers, context);
    return await run();
  } finally {
    // The app was started only for its network and volumes, unless somebody has started a container meanwhile.
    const now = containers.length > 0 || context.signal.aborted ? undefined : await viewOf(client, name, context);
    if (now?.spec.stopped?.length === containerNames(app).length) await deploy({ kind: 'stop' }, false);
  }
}

/** Waits until a replica has its network and these containers are ready. Throws if one of them fails. */
async function awaitContainers(
  client: AgentClient,
  name: string,
  wanted: readonly string[],
  context: VerbContext,
): Promise<void> {
  const startedAt = systemClock.mono();
  for (; ; await systemClock.sleep(POLL_MS, { signal: context.signal })) {
    const view = await viewOf(client, name, context);
    const replica = view.replicas.find(({ state }) => state !== 'unreachable');
    const states = wanted.map(
      (each) => replica?.containers?.find((container) => container.name === each)?.state ?? 'waiting',
    );
    const areReady = states.every((state) => ['running', 'healthy', 'completed'].includes(state));
    if (wanted.length === 0 ? replica?.state === 'healthy' || replica?.state === 'exited' : areReady) return;
    const hasFailed = states.some((state) => ['failed', 'restarting', 'unhealthy'].includes(state));
    if (hasFailed || systemClock.mono() - startedAt > patienceFor(view))
      throw new Fault(
        errors.serviceUnhealthy,
        `${wanted.join(', ') || name} did not start: ${replica?.detail ?? view.unplaced ?? 'it makes no progress'}`,
        {
          next: `Read \`robonet app logs ${name}\`, or add --no-deps.`,
        },
      );
  }
}

/** Chooses a guest's node, and gets its grants approved for that node. */
async function placeOf(
  client: AgentClient,
  name: string,
  guest: Guest,
  invocation: Invocation,
  context: VerbContext,
): Promise<Place> {
  const input = approvalOf(name, guest);
  if (input === undefined) return { guest };
  const { replicas } = await viewOf(client, name, context);
  const node = invocation.text('on') ?? replicas.find(({ state }) => state !== 'unreachable')?.node;
  if (node === undefined) throw new Fault(errors.serviceUnhealthy, `${name} runs on no reachable node`);
  const step = `run ${guest.name} of ${name} once on ${node}, with ${input.grants.join(', ')}`;
  await approveHighRiskCommand({ name: 'services.allow-run', input, nodes: [node], step }, invocation, context);
  return { guest, node };
}
