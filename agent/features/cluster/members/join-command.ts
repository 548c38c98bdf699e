/** `init` and `join`. */
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ShownPlan } from '#agent/features/cluster/changes/public/wording.ts';
import { type AgentClient, SOCKET_PATH } from '#agent/api/client.ts';
import { localClient, socketPath } from '#agent/cli/connection.ts';
import { firstAdmin, recordOperator } from '#agent/features/cluster/approvals/public/operators.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { printStatus } from '#agent/features/cluster/status/public/print-status.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { installedAgent, setupSteps } from './setup.ts';
import { describeStep } from '#agent/service/plan.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { meshNameFault } from '#mesh/admission/names.ts';
import { ADMISSION_MODES, TIMINGS, TRUST_PROFILES, defaultTiming } from '#mesh/admission/roles.ts';
import { SWARM_LIMITS } from '#mesh/node/state/limits.ts';
import type { FoundOptions, JoinOptions } from '#mesh/node/state/views.ts';

const TOKEN_BYTES_MAX = 4_096;
/**
 * The largest file in which an invitation is searched for. It is large enough for an email that contains an invitation.
 */
const TOKEN_FILE_BYTES_MAX = 65_536;
const POLL_MS = 300;
/**
 * The default timeout of a join. It is longer than the agent's own limit, so that the agent gives up first and reports
 * why.
 */
const JOIN_MS_DEFAULT = SWARM_LIMITS.joinMsMax + SWARM_LIMITS.joinQueueMsMax + 30_000;

export function initMesh(invocation: Invocation, context: VerbContext): Promise<number> {
  const options: FoundOptions = {
    name: invocation.argument(0) ?? '',
    admission: oneOf(ADMISSION_MODES, invocation.text('admission')),
    trustProfile: oneOf(TRUST_PROFILES, invocation.text('trustProfile')),
    timing: TIMINGS.find((name) => name === invocation.text('timing')),
  };
  const given = invocation.text('operator');
  const unfit = meshNameFault(options.name);
  if (unfit !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(options.name)}' is not a valid mesh name: ${unfit}`, {
      next: 'Choose another name.',
    });
  const plan = async (): Promise<ShownPlan> => ({
    steps: [
      ...(await firstSteps(invocation, context)),
      `create the mesh ${options.name} with this node as its only voter (admission ${options.admission}, trust profile ${options.trustProfile}, timing ${options.timing ?? defaultTiming(options.trustProfile)})`,
      given === undefined
        ? 'make you its first admin, and create your operator key if you have none'
        : `make ${firstAdmin(given, context).operator.name} its first admin`,
    ],
  });
  return runLocalChange({ plan, run: () => found(options, invocation, context) }, invocation, context);
}

async function found(options: FoundOptions, invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { operator, path } = firstAdmin(invocation.text('operator'), context);
  const client = await installedAgent(invocation, context);
  const status = await client.call('init', options, { signal: context.signal });
  context.output.line(
    `Created the mesh ${printable(options.name)}. This node is ${printable(status.self.name)} (${status.self.fingerprint}).`,
  );
  await recordOperator(client, operator, context);
  if (path !== null)
    context.output.note(`You are its admin, ${operator.name}. Your operator key is ${path}; back it up.`);
  context.output.note('Add machines with `provision --scan`, or run `robonet invite` here and `robonet join` on them.');
  printStatus(status, context.output);
  return undefined;
}

/**
 * Returns the installation steps that precede `init` or `join`, for a dry run. Throws if the real run would be refused.
 */
async function firstSteps(invocation: Invocation, context: VerbContext): Promise<readonly string[]> {
  try {
    const { mesh, state } = await localClient(invocation).call('status', {}, { signal: context.signal });
    if (mesh !== null)
      throw new Fault(
        ERROR_CODE.alreadyInMesh,
        state === 'member'
          ? `this node belongs to the mesh "${mesh.name}"`
          : `this node is ${state} of the mesh "${mesh.name}"`,
      );
  } catch (error) {
    if (
      !isFault(error, ERROR_CODE.agentNotRunning) ||
      !invocation.flag('start') ||
      socketPath(invocation) !== SOCKET_PATH
    )
      throw error;
  }
  return (await setupSteps(invocation, context)).map(describeStep);
}

function oneOf<Choice extends string>(
  choices: readonly [Choice, ...Choice[]] | readonly Choice[],
  text: string | undefined,
): Choice {
  const choice = choices.find((candidate) => candidate === text) ?? choices[0];
  if (choice === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${text ?? ''}' is not one of ${choices.join(', ')}`);
  return choice;
}

export function joinMesh(invocation: Invocation, context: VerbContext): Promise<number> {
  const options = joinOptions(invocation);
  const how =
    options.mode === 'token'
      ? 'join the mesh of the invitation'
      : `ask ${options.mesh === null ? 'the only discovered mesh' : `the mesh ${options.mesh}`} for admission`;
  const plan = async (): Promise<ShownPlan> => ({ steps: [...(await firstSteps(invocation, context)), how] });
  return runLocalChange({ plan, run: () => join(options, invocation, context) }, invocation, context);
}

async function join(options: JoinOptions, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output } = context;
  const client = await installedAgent(invocation, context);
  const waitMs = invocation.number('wait');
  const stopNotes = remindOfWaiting(context, options);
  try {
    let status = await answered(client, options, waitMs, context);
    stopNotes();
    if (status.state === 'lobby') sayFingerprint(status, context);
    if (waitMs !== undefined) status = await untilMember(client, waitMs, context);
    if (status.state === 'lobby' && !output.json) return EXIT.ok;
    if (status.state === 'member')
      output.line(
        `Joined the mesh ${printable(status.mesh?.name ?? '')} as ${printable(status.self.name)} (${status.self.fingerprint}).`,
      );
    printStatus(status, output);
    return status.state === 'refused' || status.state === 'contested' ? EXIT.notPermitted : EXIT.ok;
  } finally {
    stopNotes();
  }
}

/**
 * Asks the agent to join, and returns its response. If the user's time limit expires first, returns the status if the
 * node has joined, and throws otherwise.
 */
async function answered(
  client: AgentClient,
  options: JoinOptions,
  waitMs: number | undefined,
  { signal }: VerbContext,
): Promise<StatusAnswer> {
  try {
    return await client.call('join', options, { signal, timeoutMs: waitMs ?? JOIN_MS_DEFAULT });
  } catch (error) {
    if (waitMs === undefined || !isFault(error, ERROR_CODE.agentTimeout)) throw error;
    const status = await client.call('status', {}, { signal });
    if (status.state === 'member') return status;
    throw new Fault(
      ERROR_CODE.waitTimedOut,
      `this node is not a member after ${formatDuration(waitMs)}: ${status.stateReason ?? status.state}`,
      { cause: error },
    );
  }
}

function joinOptions(invocation: Invocation): JoinOptions {
  const file = invocation.text('tokenFile');
  const mesh = invocation.argument(0) ?? null;
  const peers = invocation.texts('peer');
  if (file !== undefined) {
    return { mode: 'token', token: readToken(file), peers };
  }
  if (mesh?.startsWith('rnj1.') === true) {
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'an invitation on the command line would be visible to every user of this machine',
      {
        next: 'Save it to a file and use --token-file FILE, or pipe it: `… | robonet join --token-file -`.',
      },
    );
  }
  return { mode: 'request', mesh, expect: invocation.text('expect') ?? null, peers };
}

/** Finds the invitation anywhere in a file or in standard input. */
function readToken(file: string): string {
  const where = file === '-' ? 'standard input' : file;
  const read = readTextFile(file, TOKEN_FILE_BYTES_MAX);
  if (read.kind === 'problem')
    throw new Fault(ERROR_CODE.inputFileUnreadable, `the invitation cannot be read from ${where}: ${read.why}`);
  const token = read.text.split(/\s+/).find((word) => word.startsWith('rnj1.'));
  if (token === undefined || token.length > TOKEN_BYTES_MAX)
    throw new Fault(ERROR_CODE.noInvitationInInput, `${where} contains no invitation (text that starts with rnj1.)`);
  return token;
}

function sayFingerprint(status: StatusAnswer, { output }: VerbContext): void {
  output.note(
    `This machine is ${printable(status.stateReason ?? 'waiting for approval')}.`,
    `Its own fingerprint is ${output.notePalette.bold(status.self.fingerprint)}`,
    'On a member, compare it with `robonet requests`, then run `robonet approve ' + status.self.fingerprint + '`',
  );
}

// Prints a progress message if joining takes longer than a second.
function remindOfWaiting({ output }: VerbContext, options: JoinOptions): () => void {
  const began = systemClock.mono();
  const what = options.mode === 'token' ? 'joining with the invitation' : 'looking for a member and requesting to join';
  const timer = systemClock.every(3_000, () => {
    output.note(
      `${what}: ${formatDuration(systemClock.mono() - began)} so far; to diagnose the network, run \`robonet doctor\` in another terminal`,
    );
  });
  const first = systemClock.after(1_000, () => {
    output.note(`${what} …`);
  });
  return () => {
    clearInterval(timer);
    clearTimeout(first);
  };
}

async function untilMember(
  client: AgentClient,
  waitMs: number,
  { output, signal }: VerbContext,
): Promise<StatusAnswer> {
  const deadline = systemClock.mono() + waitMs;
  let nextNote = systemClock.mono() + 5_000;
  for (;;) {
    const status = await client.call('status', {}, { signal });
    if (status.state === 'member' || status.state === 'refused' || status.state === 'contested') return status;
    const now = systemClock.mono();
    if (now >= deadline)
      throw new Fault(
        ERROR_CODE.waitTimedOut,
        `this node is not a member after ${formatDuration(waitMs)}: ${status.stateReason ?? status.state}`,
      );
    if (now >= nextNote) {
      output.note(
        `still ${status.state === 'lobby' ? 'waiting for approval' : 'joining'}, ${formatDuration(deadline - now)} left`,
      );
      nextNote = now + 5_000;
    }
    await systemClock.sleep(POLL_MS);
  }
}
