/** The plugin API. The agent checks each request against the manifest, and carries it out. */
import { basename, join } from 'node:path';
import * as z from 'zod';
import { isOver } from '#agent/features/work/tasks/public/task.ts';
import { TranscriptReader } from '#agent/features/work/tasks/public/transcript.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import type { Manifest } from '../model/manifest.ts';
import { KEYS, Records, subjectOf } from '../storage/records.ts';
import type { Activity } from './activity.ts';
import { httpRequest, isAllowed, sendRequest } from './http.ts';

const key = z.string().regex(/^[\w.-]{1,64}$/, { error: 'expected up to 64 letters, digits and . _ -' });
const json = (bytesMax: number): z.ZodString =>
  z.string().refine((text) => Buffer.byteLength(text) <= bytesMax, {
    error: `the value is larger than ${String(bytesMax)} bytes`,
  });
const INPUTS = {
  key: z.object({ key }),
  entry: z.object({ key, json: json(LIMITS.valueBytesMax) }),
  state: z.object({ json: json(LIMITS.payloadBytesMax) }),
  run: z.object({ skill: z.string().max(64), args: z.array(z.string()) }),
};

export type Broker = (method: string, input: unknown, signal: AbortSignal) => Promise<unknown>;

/** Returns a rate limiter: a function that takes one token, and throws if none is left. */
function tokenBucket(intervalMs: number, burst: number, what: string): () => void {
  let tokens = burst;
  let at = systemClock.mono();
  return () => {
    const now = systemClock.mono();
    tokens = Math.min(burst, tokens + (now - at) / intervalMs);
    at = now;
    if (tokens < 1) throw new Error(`too many ${what}; the limit is ${String(SECOND / intervalMs)} a second`);
    tokens -= 1;
  };
}

/** Returns the file that holds the value which a plugin saves with `state.set`. */
export function savedStateOf({ state }: Platform, folder: string): StateFile {
  return state.file({ name: `data/${basename(folder)}/state.json`, path: join(folder, 'state.json') });
}

export function createBroker(
  platform: Platform,
  { name, tier, permissions }: Manifest,
  folder: string,
  activity: Activity,
): Broker {
  const keys = platform.store.at(`${KEYS.data}${name}/`, z.string());
  const state = savedStateOf(platform, folder);
  const takeRequest = tokenBucket(SECOND / LIMITS.requestsPerSecond, LIMITS.requestsPerSecond, 'requests');
  const takeWrite = tokenBucket(LIMITS.writeIntervalMs, LIMITS.writeBurst, 'writes');
  const permit = (isPermitted: boolean, permission: string, attempt: string): void => {
    if (isPermitted) return activity.used(permission);
    activity.denied(attempt);
    throw new Error(`not permitted to ${attempt}`);
  };
  const methods: Readonly<Record<string, (input: unknown, signal: AbortSignal) => unknown>> = {
    fetch: (input, signal) => {
      const request = validate(httpRequest, input);
      const url = new URL(request.url);
      permit(isAllowed(url, permissions.http), 'http', `connect to ${url.host}`);
      return sendRequest(request, signal);
    },
    nodes: () => {
      permit(permissions.mesh.includes('nodes'), 'nodes', 'list the nodes');
      return platform.members.list().map(({ name: node, self, liveness, capabilities }) => ({
        name: node,
        online: self || liveness === 'up',
        labels: capabilities?.labels ?? {},
      }));
    },
    run: (input, signal) => {
      const { skill, args } = validate(INPUTS.run, input);
      permit(permissions.skills.includes(skill), 'skills', `run the skill ${skill}`);
      const { value } = new Records(platform).find(name);
      return runSkill(
        platform.as(platform.authority.ofAuthor(value.installer, subjectOf(value), `plugin ${name}`)),
        `plugin ${name}`,
        [skill, ...args],
        signal,
      );
    },
    'state.get': () => state.readJson((json) => json).value ?? null,
    'state.set': (input) => {
      const text = validate(INPUTS.state, input).json;
      takeWrite();
      state.writeJson(JSON.parse(text));
    },
    'kv.get': async (input) =>
      JSON.parse((await keys.get(validate(INPUTS.key, input).key))?.value ?? 'null') as unknown,
    'kv.set': async (input) => {
      const entry = validate(INPUTS.entry, input);
      if (keys.local.get(entry.key) === undefined && keys.local.list('').entries.length >= LIMITS.keysMax)
        throw new Error(`a plugin has at most ${String(LIMITS.keysMax)} keys`);
      takeWrite();
      await keys.put(entry.key, entry.json);
    },
    'kv.delete': async (input) => {
      takeWrite();
      await keys.delete(validate(INPUTS.key, input).key);
    },
  };
  let open = 0;
  return async (method, input, signal) => {
    takeRequest();
    if (!Object.hasOwn(methods, method)) permit(false, '', `call the unknown method ${method}`);
    if (method.startsWith('kv.')) permit(permissions.mesh.includes('kv'), 'kv', 'store keys in the mesh');
    if (method.startsWith('state.')) permit(tier < 3, 'state', 'keep state');
    if (open >= LIMITS.openRequestsMax)
      throw new Error(`more than ${String(LIMITS.openRequestsMax)} requests are open`);
    open += 1;
    try {
      return await methods[method]?.(input, signal);
    } finally {
      open -= 1;
    }
  };
}

async function runSkill(
  { api }: Platform,
  owner: string,
  command: readonly string[],
  signal: AbortSignal,
): Promise<unknown> {
  const order = { command, isSkill: true, environment: {}, timeoutMs: MINUTE, memoryBytes: null, input: false };
  const placement = {
    needs: `skill=${command[0] ?? ''}`,
    prefers: '',
    on: null,
    owner,
    priority: 'normal',
    repeatable: false,
    dryRun: false,
  } as const;
  const id = (await api.call('run', { ...order, ...placement }, { signal })).task?.id ?? '';
  const written = { 1: [] as Uint8Array[], 2: [] as Uint8Array[] };
  const reader = new TranscriptReader((stream, data) => written[stream].push(data));
  const cancel = (): void => void api.call('task-cancel', { task: id }).catch(() => undefined);
  // The wait has its own deadline, because the skill's task may be queued behind the task that waits for it.
  const deadline = systemClock.mono() + 2 * MINUTE;
  for (let offset = 0; !signal.aborted && offset <= LIMITS.payloadBytesMax && systemClock.mono() < deadline;) {
    const { task, output } = await api.call('task-read', { task: id, offset, waitMs: SECOND });
    const bytes = Buffer.from(output, 'base64');
    reader.push(bytes);
    offset += bytes.length;
    if (isOver(task) && offset >= task.outputBytes)
      return {
        node: task.node.name,
        exitCode: task.exitCode,
        stdout: Buffer.concat(written[1]).toString(),
        stderr: Buffer.concat(written[2]).toString(),
      };
  }
  cancel();
  throw new Error('the skill took too long or wrote too much');
}
