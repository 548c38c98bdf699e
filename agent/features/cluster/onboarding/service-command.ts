/** `agent install`, `uninstall`, `start`, `stop`, `supervise`: the agent as a service of this machine. */
import { type AgentClient, createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { applianceFacts } from './colonize/appliance.ts';
import { planOff } from './colonize/plan.ts';
import { type AgentKnowledge, purgeEffects } from '#agent/service/purge.ts';
import { onlyCopiesOn } from '#agent/features/cluster/members/public/only-copies.ts';
import { errors } from '#agent/features/cluster/members/public/errors.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ShownPlan } from '#agent/features/cluster/changes/public/wording.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { printable } from '#core/terminal/table.ts';
import { containerData, volumePool } from '#provisioner/target/paths.ts';
import { describeStep, type ServiceStep } from '#agent/service/plan.ts';
import {
  hasSystemd,
  installPlan,
  NO_SYSTEMD_NOTE,
  perform,
  startService,
  stopService,
  uninstallPlan,
} from '#agent/service/service.ts';
import { shareSocket } from '#agent/service/socket-group.ts';
import { answering } from '#agent/api/answering.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export async function installAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  const start = invocation.flag('start');
  const steps = await installPlan(start);
  const nothing = 'the agent is installed and up to date';
  const run = async (): Promise<undefined> => {
    if (await performSteps({ action: 'install', steps, nothing }, context)) {
      if (start) await answering(createClient(SOCKET_PATH), context.signal);
      if (!hasSystemd()) context.output.note(NO_SYSTEMD_NOTE);
      context.output.line(
        start ? 'The agent is installed and running.' : 'The agent is installed. Start it with `robonet agent start`.',
      );
    }
    shareSocket();
    return undefined;
  };
  return runLocalChange({ plan: servicePlan(steps, nothing), run }, invocation, context);
}

export async function uninstallAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  const purge = invocation.flag('purge');
  const { kept, ...losses }: Purge = purge ? await planPurge(invocation, context) : {};
  const steps = [...(purge ? planOff(applianceFacts()) : []), ...(await uninstallPlan(purge))];
  const nothing = 'the agent is not installed';
  const plan = { ...servicePlan(steps, nothing), ...losses };
  const run = async (): Promise<undefined> => {
    if (await performSteps({ action: 'uninstall', steps, nothing, kept }, context))
      context.output.line(
        purge
          ? 'The agent and its state are removed.'
          : 'The agent is uninstalled. Its identity and state remain in /var/lib/robonet (--purge removes them).',
      );
    return undefined;
  };
  const code = await runLocalChange({ plan, lossError: errors.nodeHasOnlyCopies, run }, invocation, context);
  for (const folder of kept ?? []) context.output.line(printable(`The data in ${folder} stays.`));
  return code;
}

interface Purge extends Pick<ShownPlan, 'losses' | 'lossText' | 'lossAdvice'> {
  /** The folders with data that the purge leaves. */
  readonly kept?: readonly string[];
}

/**
 * Returns the data that a purge would lose and the folders that it keeps. With `--if-copied`, throws if the purge could
 * delete the only copy of any data.
 */
async function planPurge(invocation: Invocation, context: VerbContext): Promise<Purge> {
  if (process.getuid?.() !== 0) {
    context.output.note('Only root can see which data a purge deletes.');
    return { kept: [] };
  }
  const agent = await askAgent(createClient(SOCKET_PATH), context.signal);
  const homes = [containerData, `${STATE_DIRECTORY}-services`];
  const { copies, keptFolders } = purgeEffects({ state: STATE_DIRECTORY, pool: volumePool, homes }, agent);
  const advice = {
    member: 'To keep it, first run `robonet node drain NODE` or `robonet backup run`.',
    silent: 'To check for other copies, first run `robonet agent start`.',
    'outside-mesh': 'Check that the mesh or a backup has it.',
  }[agent.kind];
  const lossText = describeOnlyCopies('this node', copies);
  if (copies.length > 0 && invocation.flag('ifCopied'))
    throw new Fault(errors.nodeHasOnlyCopies, lossText, {
      next: `${advice} To go on without the data, run the command without --if-copied.`,
    });
  const losses = copies.map(({ kind, name, text }) => ({ id: `${kind}:${name ?? text}`, text }));
  return { kept: keptFolders, losses, lossText, lossAdvice: `This deletes it for good. ${advice}` };
}

async function askAgent(client: AgentClient, signal: AbortSignal): Promise<AgentKnowledge> {
  try {
    const { state, self } = await client.call('status', {}, { signal });
    if (state !== 'member') return { kind: 'outside-mesh' };
    return { kind: 'member', copies: await onlyCopiesOn(client, self, signal) };
  } catch (error) {
    if (!isFault(error) || signal.aborted) throw error;
    return { kind: 'silent' };
  }
}

/** Returns the plan that shows these steps. `nothing` is the reason to show if there are none. */
export function servicePlan(steps: readonly ServiceStep[], nothing: string): ShownPlan {
  return { steps: steps.map(describeStep), details: steps.length === 0 ? [nothing] : [] };
}

interface ServiceWork {
  readonly action: string;
  readonly steps: readonly ServiceStep[];
  /** The reason to show if there are no steps. */
  readonly nothing: string;
  readonly kept?: readonly string[] | undefined;
}

/** Runs the steps, prints the JSON document, and returns whether there were any. */
export async function performSteps(
  { action, steps, nothing, kept }: ServiceWork,
  { output }: VerbContext,
): Promise<boolean> {
  const warnings = await perform(steps, (step) => {
    output.detail(describeStep(step));
  });
  for (const warning of warnings) output.note(warning);
  output.document('service', {
    action,
    steps: steps.map(describeStep),
    changed: steps.length > 0,
    ...(kept && { kept }),
  });
  if (steps.length === 0) output.line(`nothing to do: ${nothing}.`);
  return steps.length > 0;
}

export function startAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  const run = async (): Promise<undefined> => {
    await startService();
    await answering(createClient(SOCKET_PATH), context.signal);
    context.output.document('service', { action: 'start', running: true });
    context.output.line('The agent is running.');
    return undefined;
  };
  return runLocalChange({ plan: { steps: ['start the agent if it is not running'] }, run }, invocation, context);
}

export function stopAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  const steps = ['stop the agent; the other nodes see it as offline until it is started again'];
  const run = async (): Promise<undefined> => {
    const stopped = await stopService();
    context.output.document('service', { action: 'stop', running: false, changed: stopped });
    context.output.line(stopped ? 'The agent is stopped.' : 'nothing to do: the agent was not running as a service.');
    return undefined;
  };
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

/** `robonet agent supervise` (hidden). */
export async function superviseAgent(_invocation: Invocation, { signal }: VerbContext): Promise<ExitCode> {
  const [{ supervise, superviseDefaults }, { selfCommand }] = await Promise.all([
    import('#agent/service/supervisor.ts'),
    import('#agent/platform/host/self-command.ts'),
  ]);
  return supervise(superviseDefaults(selfCommand(), signal));
}
