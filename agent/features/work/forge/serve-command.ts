/** `robonet forge serve`: stores the model, registers the striker, starts its service and waits until it answers. */
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename } from 'node:path';
import { crc32 } from 'node:zlib';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { nameFrom } from './command-input.ts';
import type { StrikerView } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { serviceOf } from './public/names.ts';
import { printStrikers } from './striker-command.ts';

const PORTS = { first: 7_500, count: 500 };
const LAUNCH = `command -v llama-server >/dev/null || { echo "llama-server is not installed on this node" >&2; exit 127; }
robonet forge fetch-model "$1" "$2" || exit; file=$1.gguf; shift 2; exec llama-server --model "$file" "$@"`;

export async function serve(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const [path = '', ...extra] = invocation.arguments;
  const status = await client.call('status', {}, { signal });
  const node = findNode(status, invocation.text('on') ?? status.self.aid);
  const model = basename(path).replace(/\.gguf$/i, '');
  const name =
    invocation.text('name') ??
    `${nameFrom(model).slice(0, 20)}-${nameFrom(node.name).slice(-11)}`.replaceAll(/-+/g, '-').replace(/^-/, '');
  const port = String(invocation.number('port') ?? PORTS.first + (crc32(name) % PORTS.count));
  const config = { name, url: `http://127.0.0.1:${port}/v1`, watts: invocation.number('watts') };
  const objectName = `models/${basename(path)}`;
  const stored = await client.call('objects.stat', { name: objectName }, { signal });
  const local = await inspect(path, stored !== null);
  const isStored =
    stored !== null &&
    (local === undefined || (stored.size === local.size && stored.metadata['source-mtime'] === local.mtime));
  await client.call(
    'forge.add',
    { node: node.aid, config: { ...config, file: { name: objectName, version: '', size: 0 } }, dryRun: true },
    { signal },
  );
  if (node.access?.rights.work === false && !node.self)
    throw new Fault(errors.invalidModelRequest, `${node.name} may not read the store`, {
      next: `Run \`robonet node verify ${node.name}\`.`,
    });
  const steps = [
    ...(isStored ? [] : [`store ${path} as ${objectName}`]),
    `run llama-server on ${node.name} as the service ${serviceOf(name)}`,
  ];
  const run = async (): Promise<undefined> => {
    const { version, size } = isStored
      ? stored
      : await upload(client, { path, name: objectName, size: local?.size ?? 0, mtime: local?.mtime ?? '' }, context);
    const slots = invocation.number('slots') ?? 1;
    const contextTokens = slots * (invocation.number('contextSize') ?? LIMITS.contextTokensDefault);
    const options = [
      '--alias',
      model,
      '--host',
      '127.0.0.1',
      '--port',
      port,
      '--offline',
      '--ctx-size',
      String(contextTokens),
      '--parallel',
      String(slots),
    ];
    const command = ['sh', '-c', LAUNCH, 'sh', version, String(size), ...options, ...extra];
    const file = { name: objectName, version, size };
    await client
      .call('forge.add', { node: node.aid, config: { ...config, file } }, { signal })
      .catch((error: unknown) => {
        // The command may ask for an approval and start again, because it then finds the stored model and skips the upload.
        if (isFault(error) && error.lacking !== undefined) client.noteNoChange();
        throw error;
      });
    const memoryBytes = node.capabilities === null ? undefined : Math.floor(0.9 * node.capabilities.memoryBytes);
    const applied = await client.call(
      'services.apply',
      { name: serviceOf(name), spec: { command, on: [node.aid], memoryBytes } },
      { signal },
    );
    output.note(printable(`Waiting for ${node.name} to copy and load the model. It continues if you press Ctrl-C.`));
    const striker = await awaitReady(client, { name, aid: node.aid, version: applied.version }, context);
    output.document('striker', striker);
    printStrikers([striker], context);
  };
  return runLocalChange({ method: 'forge.add', plan: { steps }, run }, invocation, context);
}

/**
 * Checks that a local file is a GGUF model, and returns its size and modification time. Returns undefined if the file
 * exists only in the store.
 */
async function inspect(
  path: string,
  isInStore: boolean,
): Promise<{ readonly size: number; readonly mtime: string } | undefined> {
  try {
    const file = await open(path);
    const [{ buffer }, { size, mtimeMs }] = await Promise.all([file.read(Buffer.alloc(4)), file.stat()]).finally(
      () => void file.close(),
    );
    if (buffer.toString() !== 'GGUF') throw new Error('it is not in GGUF format');
    return { size, mtime: String(Math.floor(mtimeMs)) };
  } catch (error) {
    if (isInStore && (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new Fault(errors.invalidModelRequest, `cannot use ${path}: ${fileTrouble(error)}`, {
      effect: 'Nothing was changed.',
      changedNothing: true,
      next: 'Give the path of a .gguf model.',
    });
  }
}

function upload(
  client: AgentClient,
  { path, name, size, mtime }: { path: string; name: string; size: number; mtime: string },
  { output, signal }: VerbContext,
): Promise<ObjectInfo> {
  async function* body(): AsyncGenerator<Uint8Array> {
    let sent = 0;
    let shownAt = -Infinity;
    for await (const chunk of createReadStream(path, { highWaterMark: 256 * 1024 }) as AsyncIterable<Buffer>) {
      if (systemClock.mono() - shownAt > 5 * SECOND) {
        output.note(printable(`Storing ${name}: ${formatBytes(sent)} of ${formatBytes(size)}`));
        shownAt = systemClock.mono();
      }
      sent += chunk.length;
      yield chunk;
    }
  }
  return client.call('objects.put', { name, metadata: { 'source-mtime': mtime } }, { signal, body: body() });
}

async function awaitReady(
  client: AgentClient,
  { name, aid, version }: Record<'name' | 'aid' | 'version', string>,
  { output, signal }: VerbContext,
): Promise<StrikerView> {
  for (; ; await systemClock.sleep(SECOND / 2, { signal })) {
    const [service] = await client.call('services.list', { name: serviceOf(name) }, { signal });
    const replica = service?.replicas.find((each) => each.version === version);
    if (replica?.state === 'failing' || replica?.state === 'unreachable') {
      for await (const { text } of client.stream('services.logs', { name: serviceOf(name), lines: 10 }, { signal }))
        output.note(printable(text));
      throw new Fault(
        errors.modelServerFailed,
        printable(`llama-server does not run on ${replica.node}: ${replica.detail ?? replica.state}`),
        {
          effect: 'The model is stored, and its service keeps retrying.',
          next: `Remove the cause, or run \`robonet forge remove ${name}\`.`,
        },
      );
    }
    const striker = (await client.call('forge.list', {}, { signal })).strikers.find(
      (each) => each.aid === aid && each.name === name,
    );
    if (replica !== undefined && striker?.state === 'ready') return striker;
  }
}
