/**
 * Stores the signed release that this node offers to others. A release is first incoming (downloaded or supplied by the user), and is kept once it passes its
 * trial. The description is written last, so a partial copy is never offered.
 */
import { closeSync, constants, createReadStream, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { ensureDirectory, moveAside, readWholeFile, removeFile, replaceFile } from '#core/node/disk.ts';
import { STREAM_LIMITS } from '#mesh/streams/limits.ts';
import { SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import { type Dated, type Offer, offerSchema, signedAt } from './offer.ts';

/** The subfolder of the state folder that holds the releases. */
const FOLDER = 'release';
const FILE = 'signed';
const DESCRIPTION = 'offer.json';
const INCOMING = 'incoming-';

/** Returns the path for an incoming release, and deletes other partial downloads. */
export function incomingPath(stateDirectory: string, { digest }: Pick<Offer, 'digest'>): string {
  const folder = join(stateDirectory, FOLDER);
  ensureDirectory(folder);
  const wanted = `${INCOMING}${digest.slice(0, 16)}`;
  for (const name of readdirSync(folder))
    if (name.startsWith(INCOMING) && name !== wanted) removeFile(join(folder, name));
  return join(folder, wanted);
}

/** Copies a file that the user supplied to the path of the incoming release. */
export async function bringRelease(stateDirectory: string, file: string, offer: Offer): Promise<void> {
  const path = incomingPath(stateDirectory, offer);
  if (path === file) return;
  removeFile(path);
  await copyFile(file, path, constants.COPYFILE_EXCL);
}

/** Starts offering the incoming release. */
export function keepRelease(stateDirectory: string, offer: Offer): void {
  const path = incomingPath(stateDirectory, offer);
  const folder = join(stateDirectory, FOLDER);
  removeFile(join(folder, DESCRIPTION));
  moveAside(path, join(folder, FILE));
  replaceFile(join(folder, DESCRIPTION), utf8(`${JSON.stringify(offer)}\n`));
}

/** Stops offering the kept release. */
export function dropRelease(stateDirectory: string): void {
  for (const name of [DESCRIPTION, FILE]) removeFile(join(stateDirectory, FOLDER, name));
}

export function keptRelease(stateDirectory: string): Offer | undefined {
  const folder = join(stateDirectory, FOLDER);
  const bytes = readWholeFile(join(folder, DESCRIPTION), 2 * SIGNATURE_BYTES_MAX);
  if (bytes === undefined) return undefined;
  const offer = offerSchema.safeParse(jsonOf(textOf(bytes))).data;
  return offer !== undefined && statSync(join(folder, FILE), { throwIfNoEntry: false })?.size === offer.bytes
    ? offer
    : undefined;
}

/**
 * Returns the running release. Its signing time is known only if `robonet update` installed it; otherwise it is 0, and
 * only the version counts.
 */
export function releaseInUse(stateDirectory: string): Dated {
  const kept = keptRelease(stateDirectory);
  return { ...buildIdentity, signedAt: kept?.build === buildIdentity.build ? signedAt(kept.signature) : 0 };
}

export function streamKept(stateDirectory: string, digest: string, offset: number): AsyncIterable<Uint8Array> {
  if (keptRelease(stateDirectory)?.digest !== digest)
    throw new Fault(ERROR_CODE.releaseDownloadFailed, 'this node now has a different release');
  return createReadStream(join(stateDirectory, FOLDER, FILE), {
    start: offset,
    highWaterMark: STREAM_LIMITS.chunkBytes,
  });
}

/** Returns up to `bytesMax` bytes of the release that this node offers, from `offset` on. */
export function readKept(stateDirectory: string, offset: number, bytesMax: number): Uint8Array {
  const file = openSync(join(stateDirectory, FOLDER, FILE), 'r');
  try {
    const bytes = Buffer.alloc(bytesMax);
    return bytes.subarray(0, readSync(file, bytes, 0, bytesMax, offset));
  } finally {
    closeSync(file);
  }
}
