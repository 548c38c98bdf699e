/** Runs a `run` or `skill` step as a task on this node, with its stored files. */
import { createReadStream, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ObjectInfo } from '#agent/features/objects/contract.ts';
import { TASK_LIMITS } from '#agent/features/tasks/limits.ts';
import { ResultFiles } from '#agent/features/tasks/result-files.ts';
import type { TaskView } from '#agent/features/tasks/task.ts';
import { TranscriptReader } from '#agent/features/tasks/transcript.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { parseBytes } from '#core/terminal/size.ts';
import type { AttemptRequest, Outcome } from './contract.ts';
import { listOf } from './definition.ts';
import { WORKFLOW_LIMITS as LIMITS } from './limits.ts';

const STDERR_BYTES = 300;
const [UNKNOWN_FILE_MS, KNOWN_FILE_MS, POLL_MS] = [2_000, 30_000, 100];
/** The coordinator's timeout comes first; the task's own is for a node that is cut off. */
const TIMEOUT_SLACK_MS = 1_000;

/** `input` resolves with the reason why the task did not get all of its input, or null. */
export async function startTask(
  { api, members, clock }: Platform,
  request: AttemptRequest,
): Promise<{ readonly id: string; readonly input: Promise<string | null> }> {
  const { run, skill, image, args = [], env = {}, stdin, memory, download = {}, upload } = request.activity;
  const versions = new Map(Object.entries(request.versions ?? {}));
  const stored = await Promise.all(Object.entries(download).map(async ([file, name]) => ({ file, object: await findObject(api, name, versions.get(name)) })));
  if (Object.values(env).some((value) => value.length > TASK_LIMITS.variableCharactersMax))
    throw new Error(`a value in a script or in \`env\` has at most ${String(TASK_LIMITS.variableCharactersMax)} characters; pass it in \`stdin\``);
  const memoryBytes = parseBytes(memory ?? '');
  const { task } = await api.call('run', {
    command: skill === undefined ? listOf(run) : [skill, ...args],
    isSkill: skill !== undefined,
    ...(image !== undefined && { image }),
    // A skill with a grant refuses all variables.
    environment: skill === undefined ? { ROBONET_RUN: request.run, ROBONET_STEP: request.key, ROBONET_ATTEMPT: String(request.number), ...env } : env,
    timeoutMs: Math.min(Math.ceil(clock.realDelay(request.timeoutMs)) + TIMEOUT_SLACK_MS, TASK_LIMITS.timeoutMsMax),
    memoryBytes: memoryBytes.kind === 'value' ? memoryBytes.value : null,
    input: stdin !== undefined || stored.length > 0,
    ...(stored.length > 0 && { files: stored.map(({ file, object }) => ({ name: file, bytes: object.size, isExecutable: false })) }),
    ...(upload !== undefined && { outputs: Object.keys(upload) }),
    needs: '',
    prefers: '',
    on: members.self().aid,
    owner: `workflow ${request.run}`,
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  });
  const id = task?.id ?? '';
  let problem: string | null = null;
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for (const { object } of stored) yield* api.stream('objects.get', { name: object.name, version: object.version });
    } catch (error) {
      // The input ends short, so the command does not start.
      problem = `a stored file cannot be read: ${messageOf(error)}`;
      return;
    }
    if (stdin !== undefined) yield Buffer.from(stdin);
  }
  if (stdin === undefined && stored.length === 0) return { id, input: Promise.resolve(null) };
  // A command may exit without reading its input.
  const sent = api.call('tasks.input', { task: id }, { body: body() }).catch(() => null);
  return { id, input: sent.then(() => problem) };
}

/** A file that was just stored on another node takes a moment to be known here. */
async function findObject(api: Platform['api'], name: string, version: string | undefined): Promise<ObjectInfo> {
  const deadline = performance.now() + (version === undefined ? UNKNOWN_FILE_MS : KNOWN_FILE_MS);
  for (;;) {
    const object = await api.call('objects.stat', { name, version });
    if (object !== null) return object;
    if (performance.now() > deadline) throw new Error(`there is no stored file ${name}${version === undefined ? '' : ` in version ${version}`}`);
    await sleep(POLL_MS);
  }
}

/** Waits for the task, then stores its files. Aborting `stop` cancels it. */
export async function finishTask({ api, directory, members }: Platform, id: string, { activity }: AttemptRequest, stop: AbortSignal): Promise<Outcome> {
  const folder = join(directory, 'uploads', id);
  const uploads = Object.entries(activity.upload ?? {});
  const files = new ResultFiles(id, Object.keys(activity.upload ?? {}), folder);
  let [stdout, stderr] = [Buffer.alloc(0), Buffer.alloc(0)];
  const keep = (data: Uint8Array): void => {
    if (stdout.length <= LIMITS.outputBytesMax) stdout = Buffer.concat([stdout, data]);
  };
  const reader = new TranscriptReader((stream, data) => {
    if (stream === 1) keep(files.push(data));
    else stderr = Buffer.concat([stderr, data.subarray(-STDERR_BYTES)]).subarray(-STDERR_BYTES);
  });
  // If it cannot be cancelled, it has ended already.
  const cancel = (): void => void api.call('task-cancel', { task: id }).catch(() => undefined);
  if (stop.aborted) cancel();
  stop.addEventListener('abort', cancel);
  try {
    let last: TaskView | undefined;
    for await (const { task, output } of api.stream('tasks.output', { task: id })) {
      last = task;
      reader.push(Buffer.from(output, 'base64'));
    }
    const { rest, isComplete } = files.end();
    keep(rest);
    const result: Outcome = stdout.length > LIMITS.outputBytesMax ? { outputDropped: true } : { output: stdout.toString().replace(/[\r\n]+$/, '') };
    if (last?.state === 'unknown') return { error: `${members.self().name} restarted while the step ran`, interrupted: true };
    if (last?.state !== 'done') return { ...result, error: last?.reason ?? 'the task was stopped' };
    const lastLine = stderr.toString().trim().split('\n').at(-1) ?? '';
    if (last.exitCode === null) return { ...result, error: last.reason ?? 'the command was killed from outside' };
    if (last.exitCode !== 0) return { ...result, error: `exit code ${String(last.exitCode)}${lastLine === '' ? '' : `: ${lastLine}`}` };
    for (const [file, name] of uploads) {
      if (!isComplete || !files.saved.includes(join(folder, file))) return { error: `${file} is not a complete file; to store a folder, pack it with tar` };
      const { version } = await api.call('objects.put', { name }, { body: createReadStream(join(folder, file)) });
      result.stored = { ...result.stored, [name]: version };
    }
    return result;
  } catch (error) {
    cancel();
    throw error;
  } finally {
    stop.removeEventListener('abort', cancel);
    files.end();
    if (uploads.length > 0) rmSync(folder, { recursive: true, force: true });
  }
}
