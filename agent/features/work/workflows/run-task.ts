/** Runs a `run` or `skill` step as a task on this node, with its stored files. */
import { randomBytes } from 'node:crypto';
import { identifyRun } from '#agent/features/work/tasks/public/run-identity.ts';
import { siteOf } from './public/selection.ts';
import { TASK_LIMITS } from '#agent/features/work/tasks/public/limits.ts';
import { ResultFiles } from '#agent/features/work/tasks/public/result-files.ts';
import { MASKED } from '#agent/features/work/tasks/public/secret-mask.ts';
import type { GivenFile, TaskOrder, TaskView } from '#agent/features/work/tasks/public/task.ts';
import { TranscriptReader } from '#agent/features/work/tasks/public/transcript.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes, parseBytes } from '#core/terminal/size.ts';
import type { AttemptRequest } from './contract.ts';
import type { Outcome } from './public/schemas.ts';
import { isGranted, listOf, STREAMS } from './public/definition.ts';
import { WORKFLOW_LIMITS as LIMITS } from './public/limits.ts';
import { followRequest } from './run-request.ts';
import { findFile, outcomeOf } from './stored-values.ts';
import { Uploads } from './uploads.ts';

const STDERR_BYTES = 300;
/**
 * The time added to a step's timeout for its task, so that the coordinator's timeout comes first. The task's own
 * timeout is for a node that has lost contact with the coordinator.
 */
const TIMEOUT_SLACK_MS = 1_000;

/** Resolves with the token of a grant that `node` already holds for the step, or null. */
type ClaimGrant = (node: string, request: AttemptRequest, files: GivenFile[]) => Promise<string | null>;

/** The part of a task that a grant covers, besides its files. */
export function commandOf({
  activity,
  run: id,
  key,
  number,
}: AttemptRequest): Pick<TaskOrder, 'command' | 'isSkill' | 'environment' | 'outputs'> {
  const { run, skill, args = [], env = {}, upload = {} } = activity;
  const outputs = Object.keys(upload).filter((file) => file !== STREAMS.upload);
  return {
    command: skill === undefined ? listOf(run) : [skill, ...args],
    isSkill: skill !== undefined,
    // A skill with a grant refuses all variables.
    environment:
      skill === undefined ? { ROBONET_RUN: id, ROBONET_STEP: key, ROBONET_ATTEMPT: String(number), ...env } : env,
    ...(outputs.length > 0 && { outputs }),
  };
}

/**
 * Starts a step's task and sends it its input. Returns the task's id, and `input`, which resolves with the reason why
 * the task did not get all of its input, or with null.
 */
export async function startTask(
  platform: Platform,
  request: AttemptRequest,
  stop: AbortSignal,
  claimGrant: ClaimGrant,
): Promise<{ readonly id: string; readonly input: Promise<string | null> }> {
  const { api, members, clock } = platform;
  const { image, env = {}, stdin, memory, download = {}, on } = request.activity;
  const versions = new Map(Object.entries(request.versions ?? {}));
  const stored = await Promise.all(
    Object.entries(download).map(async ([file, name]) => ({
      file,
      object: await findFile(api, name, versions.get(name)),
    })),
  );
  const files = stored.filter(({ file }) => file !== STREAMS.download);
  const large = files.find(({ object }) => object.size > TASK_LIMITS.filesBytesMax);
  if (large !== undefined)
    throw new Error(
      `${large.object.name} is larger than ${formatBytes(TASK_LIMITS.filesBytesMax)}; stream it with \`download: { ${STREAMS.download}: NAME }\``,
    );
  if (Object.values(env).some((value) => value.length > TASK_LIMITS.variableCharactersMax))
    throw new Error(
      `a value in a script or in \`env\` has at most ${String(TASK_LIMITS.variableCharactersMax)} characters; pass it in \`stdin\``,
    );
  const memoryBytes = parseBytes(memory ?? '');
  const order = {
    ...commandOf(request),
    ...(image !== undefined && { image }),
    timeoutMs: Math.min(Math.ceil(clock.realDelay(request.timeoutMs)) + TIMEOUT_SLACK_MS, TASK_LIMITS.timeoutMsMax),
    memoryBytes: memoryBytes.kind === 'value' ? memoryBytes.value : null,
    input: stdin !== undefined || stored.length > 0,
    ...(files.length > 0 && {
      files: files.map(({ file, object }) => ({ name: file, bytes: object.size, isExecutable: false })),
    }),
  };
  if (isGranted(request.activity) && listOf(on).length !== 1)
    throw new Error('a step with a grant or secrets needs one node in `on`');
  const node = isGranted(request.activity) ? members.find(listOf(on).join()).aid : members.self().aid;
  const site = siteOf(platform.node, request.activity);
  const { task } = await api.call('run', {
    ...order,
    ...(isGranted(request.activity) && {
      grantToken:
        (await claimGrant(node, request, order.files ?? [])) ??
        (await obtainGrant(platform, request, order, node, stop)),
    }),
    needs: site === undefined ? '' : listOf(request.activity.needs).join(),
    prefers: '',
    on: site ?? node,
    owner: `workflow ${request.run}`,
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  });
  const id = task?.id ?? '';
  let problem: string | null = null;
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for (const { object } of [...files, ...stored.filter((one) => !files.includes(one))])
        yield* api.stream('objects.get', { name: object.name, version: object.version });
    } catch (error) {
      problem = `a stored file cannot be read: ${messageOf(error)}`;
      // The error is rethrown, because closing the input would let the command take a part of a streamed file for the
      // whole.
      throw error;
    }
    if (stdin !== undefined) yield Buffer.from(stdin);
  }
  if (stdin === undefined && stored.length === 0) return { id, input: Promise.resolve(null) };
  // A command may exit without reading its input, and then there is nothing left to cancel.
  const sent = api
    .call('tasks.input', { task: id }, { body: body() })
    .catch(() => (problem === null ? null : api.call('task-cancel', { task: id })))
    .catch(() => null);
  return { id, input: sent.then(() => problem) };
}

/**
 * Asks the voters to approve one run of a step's command, for a workflow that they have not approved as a whole.
 * Returns the token that claims the grant.
 */
async function obtainGrant(
  platform: Platform,
  { activity: { grant = {}, secrets = {} }, reason }: AttemptRequest,
  order: Omit<TaskOrder, 'id' | 'attempt'>,
  node: string,
  stop: AbortSignal,
): Promise<string> {
  const grantToken = randomBytes(16).toString('hex');
  const meshVersion = platform.node.ownStatus().mesh?.version ?? 1;
  const input = { grant, secrets, ...identifyRun({ ...order, grantToken }, meshVersion) };
  const request = await platform.approvals.request({ name: 'tasks.grant-run', input, nodes: [node], reason });
  const { error } = await followRequest(platform, { request, skipped: [] }, stop);
  if (error !== undefined) throw new Error(`its grant was not given: ${error}`);
  stop.throwIfAborted();
  return grantToken;
}

/**
 * Waits for the task, and stores its files. Aborting `stop` cancels it. A large output is stored through `agentApi`,
 * because only the agent may write there.
 */
export async function finishTask(
  { api, members }: Platform,
  id: string,
  { activity, isOutputUsed }: AttemptRequest,
  stop: AbortSignal,
  agentApi = api,
): Promise<Outcome> {
  const { upload = {} } = activity;
  const wanted = Object.keys(upload).filter((file) => file !== STREAMS.upload);
  const uploads = new Uploads(api, upload);
  const files = new ResultFiles(id, wanted, uploads);
  const streamed = STREAMS.upload in upload ? uploads.open(STREAMS.upload) : undefined;
  const bytesMax = isOutputUsed === true ? LIMITS.storedOutputBytesMax : LIMITS.outputBytesMax;
  const stdout: Uint8Array[] = [];
  let bytes = 0;
  let stderr = Buffer.alloc(0);
  const keep = (data: Uint8Array): void => {
    if (streamed !== undefined) streamed.write(data);
    else {
      bytes += data.length;
      if (bytes <= bytesMax) stdout.push(data);
    }
  };
  const reader = new TranscriptReader((stream, data) => {
    if (stream === 1) keep(files.push(data));
    else stderr = Buffer.concat([stderr, data.subarray(-STDERR_BYTES)]).subarray(-STDERR_BYTES);
  });
  // If the task cannot be cancelled, it has ended already.
  const cancel = (): void => void api.call('task-cancel', { task: id }).catch(() => undefined);
  if (stop.aborted) cancel();
  stop.addEventListener('abort', cancel);
  try {
    let last: TaskView | undefined;
    let isTruncated = false;
    for await (const { task, output, truncated } of api.stream('tasks.output', { task: id })) {
      last = task;
      isTruncated = truncated === true;
      reader.push(Buffer.from(output, 'base64'));
      await uploads.drained();
    }
    const { rest, isComplete } = files.end();
    keep(rest);
    const result: Outcome =
      bytes > bytesMax
        ? { outputDropped: true }
        : await outcomeOf(agentApi, withoutFinalBreaks(Buffer.concat(stdout)), isOutputUsed);
    if (last?.state === 'unknown')
      return { error: `${members.self().name} restarted while the step ran`, interrupted: true };
    if (last?.state !== 'done') return { ...result, error: last?.reason ?? 'the task was stopped' };
    const lastLine = stderr.toString().trim().split('\n').at(-1) ?? '';
    if (last.exitCode === null) return { ...result, error: last.reason ?? 'the command was killed from outside' };
    if (last.exitCode !== 0)
      return { ...result, error: `exit code ${String(last.exitCode)}${lastLine === '' ? '' : `: ${lastLine}`}` };
    if (isTruncated && Object.keys(upload).length > 0)
      return { error: 'a part of its output was lost on the way, so nothing was stored', interrupted: true };
    if (stderr.includes(MASKED.files) || (streamed !== undefined && stderr.includes(MASKED.output)))
      return {
        error:
          'an upload contains one of its secrets, which would be stored as asterisks; compress or encrypt it in the step',
      };
    const missing = wanted.find((file) => !isComplete || !files.saved.includes(file));
    if (missing !== undefined)
      return { error: `${missing} is not a complete file; to store a folder, pack it with tar` };
    return Object.keys(upload).length === 0 ? result : { ...result, stored: await uploads.commit() };
  } catch (error) {
    cancel();
    throw error;
  } finally {
    stop.removeEventListener('abort', cancel);
    files.end();
    uploads.abort();
  }
}

function withoutFinalBreaks(bytes: Buffer): string {
  return bytes.toString('utf8', 0, bytes.findLastIndex((byte) => byte !== 0x0a && byte !== 0x0d) + 1);
}
