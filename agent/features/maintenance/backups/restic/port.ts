/** The port to restic. It runs as root without a network, and reaches the repository only through a tunnel. */
import { mkdir } from 'node:fs/promises';
import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import { Duplex, PassThrough } from 'node:stream';
import type { ReadableWritablePair } from 'node:stream/web';
import { hasRestic } from '#agent/features/deploy/volumes/public/support.ts';
import { PartReader } from '#agent/platform/codec/parts-stream.ts';
import type { Port } from '#agent/platform/machine/machine.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { HOUR } from '#core/time/time.ts';
import { memoryBudget } from '#core/node/memory-budget.ts';
import { RUN_RESTIC } from '../shell/scripts.ts';
import { messageOf, readResponse, type Request, SESSION_PASSWORD } from './tunnel.ts';

export interface Source {
  /** The folder or file to back up. It must not be a symbolic link. */
  readonly path: string;
  /** The node's identity, which the snapshot records as its host. */
  readonly node: string;
  /** The ID of the parent snapshot. Files that have not changed since then are not read. */
  readonly parent: string | undefined;
  /** True to read all files if their file system has no stable inodes, where only size and time would show a change. */
  readonly isFullReadDue: boolean;
  /** The patterns of the paths to leave out, relative to `path`. */
  readonly excludes: readonly string[];
  /**
   * The text of the backup's own `backup.json`. A folder whose `backup.json` begins with it is left out, so that a
   * backup does not copy itself.
   */
  readonly marker: string | undefined;
}

export interface Connection {
  readonly cacheFolder: string;
  readonly responses: AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
}

/** Installs and runs restic. `backUp` and `prune` yield restic's requests for the tunnel to the repository. */
export interface Restic {
  isInstalled(): boolean;
  install(): Promise<void>;
  /** Backs up the source. Throws if a file cannot be read, but not if a file changes or vanishes. */
  backUp(source: Source, connection: Connection): AsyncIterable<Uint8Array>;
  prune(repackBytesMax: number, connection: Connection): AsyncIterable<Uint8Array>;
}

const WINDOW_BYTES = 1024 ** 2;
/** The systemd properties of restic's unit, which give apps priority for the processor and when memory runs out. */
const LIMITS = ['CPUWeight=20', 'OOMScoreAdjust=900'];

export const RESTIC: Port<Restic> = {
  name: 'restic',
  // restic renews its lock every five minutes, so these deadlines do not limit the length of a run.
  deadlines: { install: HOUR, backUp: HOUR, prune: HOUR },
  linux: (folders) => ({
    isInstalled: hasRestic,
    install: async () => {
      if (!hasRestic()) await PACKAGES.linux(folders).install(['restic']);
    },
    backUp: ({ path, node, parent, isFullReadDue, excludes, marker }, connection) => {
      const literal = path.replaceAll(/[*?[\\]/g, String.raw`\$&`);
      const options = [
        `--host=${node}`,
        parent === undefined ? '--force' : `--parent=${parent}`,
        ...excludes.map((pattern) => `--exclude=${literal}/${pattern}`),
        ...(marker === undefined ? [] : [`--exclude-if-present=backup.json:${marker}`]),
      ];
      return run(['back_up', path, String(isFullReadDue), ...options], connection);
    },
    prune: (repackBytesMax, connection) => run(['prune', `--max-repack-size=${repackBytesMax}`], connection),
  }),
};

async function* run(words: string[], { cacheFolder, responses, signal }: Connection): AsyncGenerator<Uint8Array> {
  await mkdir(cacheFolder, { recursive: true, mode: 0o700 });
  const variables = Object.entries(memoryBudget().resticEnvironment).map(([name, value]) => `${name}=${value}`);
  const script = ['/bin/sh', '-euc', RUN_RESTIC, 'sh', SESSION_PASSWORD, cacheFolder, ...words];
  const command = ['/usr/bin/env', ...variables, ...script];
  const { child, ended } = await startRootUnit(command, cacheFolder, LIMITS);
  const stop = (): void => child.stop();
  // The exit code reports every failure.
  const ignore = (): void => undefined;
  // At the end of its input Node shuts such a socket down, and a write of the session then fails an internal assertion.
  const readable = new PassThrough().on('close', () => child.stdout.destroy());
  child.stdout.on('error', ignore).pipe(readable, { end: false });
  // Node documents such a pair of its own streams, but @types/node allows only a pair of web streams.
  const pair = { readable, writable: child.stdin } as unknown as ReadableWritablePair;
  const socket = Duplex.from(pair).on('error', ignore);
  const settings = { initialWindowSize: WINDOW_BYTES, maxFrameSize: WINDOW_BYTES };
  const session = performServerHandshake(socket, { settings, maxSessionMemory: 256 }).on('error', ignore);
  session.setLocalWindowSize(16 * WINDOW_BYTES);
  const queue = new PassThrough({ objectMode: true });
  session.on('stream', (stream, { ':method': method, ':path': path, range }) => {
    if (queue.writable) queue.write([{ method, path, range }, stream.on('error', ignore)]);
  });
  void ended.then(() => {
    session.destroy();
    queue.end();
  });
  signal.addEventListener('abort', stop);
  const reader = new PartReader(responses);
  let responded = Promise.resolve();
  try {
    signal.throwIfAborted();
    for await (const [request, stream] of queue as AsyncIterable<[Request, ServerHttp2Stream]>) {
      yield* messageOf(request, request.method === 'POST' ? bodyOf(stream) : []);
      responded = responded.then(() => respond(stream, reader)).catch(stop);
    }
    const error = await ended;
    if (error !== undefined) throw error;
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
    await ended;
  }
  yield* messageOf(null);
}

async function* bodyOf(stream: ServerHttp2Stream): AsyncGenerator<Uint8Array> {
  try {
    yield* stream.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>;
  } catch {
    // The other end refuses a body that was cut off, because its hash is wrong.
  }
}

async function respond(stream: ServerHttp2Stream, reader: PartReader): Promise<void> {
  const { status, size, body } = await readResponse(reader);
  if (stream.destroyed || stream.closed) return;
  stream.respond({ ':status': status, 'content-length': size, 'content-type': 'application/vnd.x.restic.rest.v2' });
  if (stream.writable) stream.end(body);
}
