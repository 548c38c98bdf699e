/** Prepares a release next to the current executable: verifies its signature, unpacks it and checks its version. A failure leaves nothing behind. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { basename } from 'node:path';
import { type Readable, Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGunzip } from 'node:zlib';
import * as z from 'zod';
import { bytesEqual, hex } from '#core/bytes/bytes.ts';
import { ELF_HEAD_BYTES, processorOf } from '#core/bytes/elf.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { readPublicKeys, readSignature, SIGNED_HASH, signatureFault } from '#core/node/minisign.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { RELEASE_BYTES_MAX, SELF_TEST_MS_MAX, SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import { trustedKeyText } from './trusted-keys.ts';

const run = promisify(execFile);

/** The release file, its signature and the trusted keys. */
export interface ReleaseSource {
  readonly file: string;
  readonly signatureFile: string;
  readonly keyFile: string;
}

/** The version and build that identify an executable. */
export interface Release {
  readonly version: string;
  readonly build: string;
}

const versionSchema = z.looseObject({
  type: z.literal('version'),
  version: z.string().max(64),
  build: z.string().max(64),
  packaged: z.literal(true),
  meshVersion: z.int().default(1),
});

/** The details of a verified signature. */
export interface VerifiedSignature {
  /** The signer's comment. */
  readonly comment: string;
  /** The trusted keys, exactly as they were read. */
  readonly keys: string;
}

/** Verifies a release, and unpacks it as an executable at `target`. */
export async function unpackRelease(
  source: ReleaseSource,
  target: string,
): Promise<
  VerifiedSignature & { readonly release: Release; /** The signed digest, in hexadecimal. */ readonly digest: string }
> {
  tuneHeapForTransfers();
  const { digest, ...vouched } = await checkSignature(source);
  try {
    const written = await copy(source.file, target);
    if (!bytesEqual(written, digest))
      throw new Fault(ERROR_CODE.invalidReleaseSignature, `${source.file} was changed while it was read`);
    await checkMachine(source.file, target);
    return { release: await askRelease(target, source.file), ...vouched, digest: hex(digest) };
  } catch (error) {
    await rm(target, { force: true });
    if (isFault(error) || !(error instanceof Error) || !('code' in error)) throw error;
    if (error.code === 'ENOSPC')
      throw new Fault(ERROR_CODE.diskFull, `not enough disk space for ${source.file} next to ${target}`, {
        cause: error,
        effect: 'Nothing was changed.',
        changedNothing: true,
      });
    throw new Fault(ERROR_CODE.releaseForAnotherMachine, `${source.file} cannot be unpacked: ${error.message}`, {
      cause: error,
    });
  }
}

/** Verifies the signature and returns the file's digest. */
async function checkSignature({
  file,
  signatureFile,
  keyFile,
}: ReleaseSource): Promise<VerifiedSignature & { readonly digest: Uint8Array }> {
  const keyText = trustedKeyText(keyFile);
  const keys = readPublicKeys(keyText);
  if (keys.length === 0) throw new Fault(ERROR_CODE.noReleaseSigningKey, `${keyFile} contains no minisign key`);
  const signature = readSignature(signatureText(signatureFile));
  if (typeof signature === 'string')
    throw new Fault(ERROR_CODE.invalidReleaseSignature, `${signatureFile}: ${signature}`);
  const hash = createHash(SIGNED_HASH);
  try {
    await pipeline(reading(file), limited(file), hash);
  } catch (error) {
    if (isFault(error) || !(error instanceof Error)) throw error;
    throw new Fault(ERROR_CODE.releaseForAnotherMachine, `${file} cannot be read: ${error.message}`, { cause: error });
  }
  const digest: unknown = hash.read();
  if (!(digest instanceof Uint8Array)) throw new TypeError('a hash has no digest');
  const fault = signatureFault(keys, signature, digest);
  if (fault !== undefined)
    throw new Fault(ERROR_CODE.invalidReleaseSignature, `the signature of ${basename(file)} is invalid: ${fault}`);
  return { digest, comment: signature.comment, keys: keyText };
}

function signatureText(path: string): string {
  const file = readTextFile(path, SIGNATURE_BYTES_MAX);
  if (file.kind === 'text') return file.text;
  throw new Fault(ERROR_CODE.invalidReleaseSignature, `${path} cannot be used: ${file.why}`);
}

/** Copies the file durably, decompressing it if necessary. Returns the digest of the bytes read. */
async function copy(file: string, target: string): Promise<Uint8Array> {
  await rm(target, { force: true });
  const hash = createHash(SIGNED_HASH);
  const tee = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      hash.update(chunk);
      done(null, chunk);
    },
  });
  const output = createWriteStream(target, { flags: 'wx', mode: 0o700, flush: true });
  if (await isGzip(file)) await pipeline(reading(file), limited(file), tee, createGunzip(), limited(file), output);
  else await pipeline(reading(file), limited(file), tee, output);
  return hash.digest();
}

function reading(file: string): Readable {
  return createReadStream(file, { highWaterMark: 1024 * 1024 });
}

function limited(file: string): Transform {
  let bytes = 0;
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      bytes += chunk.length;
      if (bytes > RELEASE_BYTES_MAX)
        done(
          new Fault(
            ERROR_CODE.releaseForAnotherMachine,
            `${file} is larger than ${formatBytes(RELEASE_BYTES_MAX)}, the limit for a release`,
          ),
        );
      else done(null, chunk);
    },
  });
}

async function isGzip(file: string): Promise<boolean> {
  return (await firstBytes(file, 2)).readUInt16BE(0) === 0x1f8b;
}

async function checkMachine(file: string, executable: string): Promise<void> {
  const machine = processorOf(await firstBytes(executable, ELF_HEAD_BYTES));
  if (machine === undefined) throw new Fault(ERROR_CODE.releaseForAnotherMachine, `${file} is not a Linux executable`);
  if (machine !== process.arch)
    throw new Fault(
      ERROR_CODE.releaseForAnotherMachine,
      `${file} is for ${machine}, and this machine is ${process.arch}`,
    );
}

async function firstBytes(path: string, count: number): Promise<Buffer> {
  const handle = await open(path);
  try {
    const { buffer } = await handle.read(Buffer.alloc(count), 0, count, 0);
    return buffer;
  } finally {
    await handle.close();
  }
}

/** Runs the new executable to get its version. Throws if it is not roboNet or cannot run here. */
export async function askRelease(executable: string, file: string): Promise<Release> {
  const { version, build } = await askVersion(executable, file);
  return { version, build };
}

/** The highest mesh version that an executable supports. */
export async function meshVersionOf(executable: string): Promise<number> {
  return (await askVersion(executable, 'the release')).meshVersion;
}

async function askVersion(executable: string, file: string): Promise<z.infer<typeof versionSchema>> {
  let answer: unknown;
  try {
    const { stdout } = await run(executable, ['version', '--json'], {
      timeout: SELF_TEST_MS_MAX,
      env: { PATH: '/usr/bin:/bin' },
      cwd: '/',
    });
    answer = JSON.parse(stdout);
  } catch (error) {
    throw new Fault(
      ERROR_CODE.releaseForAnotherMachine,
      `${file} does not run on this machine: ${error instanceof Error ? (error.message.split('\n')[1] ?? error.message) : ''}`,
      {
        cause: error,
      },
    );
  }
  const read = versionSchema.safeParse(answer);
  if (!read.success) throw new Fault(ERROR_CODE.releaseForAnotherMachine, `${file} is not a roboNet agent`);
  return read.data;
}
