/** `robonet image push`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, existsSync, statSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { readArchive } from './public/archive.ts';
import { type Bytes, uncompressed } from './public/compression.ts';
import { errors } from './public/errors.ts';
import { sendBlobs } from './public/send-blobs.ts';
import { shortDigest } from './public/short-digest.ts';
import { parseReference } from './reference.ts';

export async function pushImage(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const source = invocation.argument(0) ?? '';
  // An image often has the name of the folder in which it was built.
  const isFile = source === '-' || (existsSync(source) && !statSync(source).isDirectory());
  // /tmp may be in memory.
  const folder = await mkdtemp(
    join(process.env['TMPDIR'] ?? (existsSync('/var/tmp') ? '/var/tmp' : tmpdir()), 'robonet-image-'),
  );
  try {
    const stream = source === '-' ? process.stdin : createReadStream(isFile ? source : saved(source, folder));
    const { images, blobs } = await readArchive(tarOf(stream), folder);
    const given = invocation.argument(1) ?? (isFile ? undefined : source);
    if (given !== undefined && images.length !== 1)
      throw new Fault(
        ERROR_CODE.invalidCommandLine,
        `the archive has ${String(images.length)} images, so they keep their own names`,
      );
    const tags = images.flatMap(({ digest, names }) =>
      (given === undefined ? names : [given]).map((image) => ({ image, digest })),
    );
    if (tags.length === 0)
      throw new Fault(
        ERROR_CODE.invalidCommandLine,
        `the image has no name: run \`robonet image push ${source} NAME:TAG\``,
      );
    const names = tags.map(({ image }) => parseReference(image).name);
    const run = async (): Promise<undefined> => {
      await sendBlobs(client, blobs, context);
      for (const tag of tags) {
        // The agent reads every layer, which takes minutes for a large image on a Pi.
        const pin = await client.call('images.tag', tag, { signal, timeoutMs: 0 });
        output.document('image', { name: tag.image, ...pin });
        output.line(
          printable(`${tag.image} is in the mesh for ${pin.architectures.join(', ')} (${shortDigest(pin.digest)}).`),
        );
      }
    };
    const plan = { steps: [`store ${names.join(', ')} in the mesh`] };
    return await runLocalChange({ method: 'images.tag', plan, run }, invocation, context);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Saves an image as an archive in `folder` with Docker or Podman, and returns the archive's path. */
function saved(image: string, folder: string): string {
  const file = join(folder, 'saved.tar');
  const reasons = [`there is no file ${image}`];
  for (const engine of ['docker', 'podman']) {
    const { status, error, stderr } = spawnSync(engine, ['save', '--output', file, '--', image], {
      encoding: 'utf8',
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    if (status === 0) return file;
    reasons.push(
      error === undefined ? `${engine}: ${stderr.trim().split('\n').at(-1) ?? ''}` : `${engine} is not installed`,
    );
  }
  throw new Fault(errors.imageNotFound, printable(reasons.join('; ')), {
    next: 'Name an archive, or an image that `docker images` or `podman images` lists.',
  });
}

export const tarOf = (archive: Bytes): Bytes => uncompressed(archive, decompressWith);

async function* decompressWith(program: string, input: Bytes): AsyncGenerator<Uint8Array, void> {
  const child = spawn(program, ['--decompress', '--stdout'], { stdio: ['pipe', 'pipe', 'ignore'] });
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new Fault(errors.invalidContainerImage, `the archive is compressed with ${program}, which is not installed`, {
      cause,
      next: `Install ${program} on this computer, or compress the archive with gzip.`,
    });
  });
  const closed = once(child, 'close');
  // Errors can be ignored here, because truncated input makes the program fail.
  pipeline(input, child.stdin, () => undefined);
  try {
    yield* child.stdout as Bytes;
    await closed;
    if (child.exitCode !== 0) throw new Error(`${program} finds it damaged`);
  } finally {
    child.kill();
  }
}
