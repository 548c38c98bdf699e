/**
 * Downloads a release from peers. An interrupted download resumes, also from another peer or after a restart. The result must match the signed digest; if it
 * does not, each peer is tried on its own.
 */
import { closeSync, createReadStream, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { openForAppend, removeFile, writeAll } from '#core/node/disk.ts';
import { signedDigestOf } from '#core/node/minisign.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { incomingPath } from './kept.ts';
import { FETCH_FAILURES_MAX, SPARE_BYTES_MIN } from '../public/limits.ts';
import type { Candidate, Offer, OfferBy } from './offer.ts';

const PROGRESS_MS = 3 * SECOND;
/**
 * The number of failures in a row from which a download's failure is reported. One failing peer is no problem, because
 * the next is tried.
 */
const REPORTED_FAILURES = 2;

export interface Fetching {
  /** Streams the release from the peer with this identity, starting at `offset`. */
  readonly read: (aid: string, offset: number) => AsyncIterable<Uint8Array>;
  readonly stateDirectory: string;
  readonly offer: Offer;
  readonly holders: readonly OfferBy['node'][];
  readonly note: (text: string) => void;
  /** Called with the cause once several attempts have failed in a row, and with undefined when data arrives. */
  readonly onFailure?: ((cause: string | undefined) => void) | undefined;
  readonly signal: AbortSignal;
}

export interface FetchingFirst extends Pick<Fetching, 'stateDirectory' | 'note' | 'onFailure' | 'signal'> {
  /** Streams the release with this digest from the peer with this identity, starting at `offset`. */
  readonly read: (aid: string, digest: string, offset: number) => AsyncIterable<Uint8Array>;
}

/** Passes the first candidate that downloads and verifies to `take`. Throws the last fault if none does. */
export async function fetchFirst<Value>(
  candidates: readonly Candidate[],
  { read, ...fetching }: FetchingFirst,
  take: (candidate: Candidate, path: string) => Promise<Value> | Value,
): Promise<Value> {
  let fault: unknown;
  for (const candidate of candidates) {
    const { offer, holders } = candidate;
    try {
      const path = await fetchRelease({
        ...fetching,
        offer,
        holders,
        read: (aid, offset) => read(aid, offer.digest, offset),
      });
      return await take(candidate, path);
    } catch (error) {
      if (!isFault(error) || fetching.signal.aborted) throw error;
      fault = error;
      fetching.note(
        `release ${printable(offer.version)} from ${printable(holders.map(({ name }) => name).join(', '))}: ${messageOf(error)}`,
      );
    }
  }
  throw fault;
}

/** Downloads a release and checks its digest. Returns the path of the complete file. */
export async function fetchRelease(fetching: Fetching): Promise<string> {
  const { holders, note, offer, signal } = fetching;
  tuneHeapForTransfers();
  let fault: unknown;
  for (const some of [holders, ...holders.map((holder) => [holder])]) {
    try {
      const path = await fetchFrom({ ...fetching, holders: some });
      if ((await signedDigestOf(createReadStream(path))) === offer.digest) return path;
      removeFile(path);
      fault = new Fault(
        ERROR_CODE.releaseDownloadFailed,
        `the download from ${printable(some.map(({ name }) => name).join(', '))} does not match its signature`,
      );
    } catch (error) {
      if (!isFault(error, ERROR_CODE.releaseDownloadFailed) || signal.aborted || some === holders) throw error;
      fault = error;
    }
    note(messageOf(fault));
  }
  throw fault;
}

/**
 * Throws if the rest of the download would leave too little space, and then deletes the partial download. A full state
 * disk would take the node offline.
 */
function requireSpace(path: string, missingBytes: number): void {
  const { bavail, bsize } = statfsSync(dirname(path));
  const shortBytes = missingBytes + SPARE_BYTES_MIN - bavail * bsize;
  if (shortBytes <= 0) return;
  removeFile(path);
  throw new Fault(
    ERROR_CODE.releaseDownloadFailed,
    `the release needs ${formatBytes(shortBytes)} more space on the system disk`,
    {
      next: 'Free space on that node.',
    },
  );
}

async function fetchFrom({ read, stateDirectory, offer, holders, note, onFailure, signal }: Fetching): Promise<string> {
  const { bytes } = offer;
  const path = incomingPath(stateDirectory, offer);
  let offset = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  requireSpace(path, bytes - offset);
  if (offset > 0) note(`resuming: ${formatBytes(offset)} of ${formatBytes(bytes)} already downloaded`);
  let turn = 0;
  let failures = 0;
  let toldAt = systemClock.mono();
  const file = openForAppend(path);
  try {
    while (offset < bytes) {
      const holder = holders[turn % holders.length];
      if (holder === undefined) throw new Fault(ERROR_CODE.releaseDownloadFailed, 'no peer has it');
      try {
        for await (const chunk of read(holder.aid, offset)) {
          signal.throwIfAborted();
          const wanted = chunk.subarray(0, bytes - offset);
          writeAll(file, wanted, undefined, offset);
          offset += wanted.length;
          failures = 0;
          onFailure?.(undefined);
          if (offset === bytes) return path;
          if (systemClock.mono() - toldAt < PROGRESS_MS) continue;
          toldAt = systemClock.mono();
          note(`${formatBytes(offset)} of ${formatBytes(bytes)}`);
        }
        throw new Fault(ERROR_CODE.releaseDownloadFailed, `${holder.name} sent less than it advertised`);
      } catch (error) {
        if (!isFault(error) || signal.aborted) throw error;
        failures += 1;
        turn += 1;
        if (failures >= Math.min(holders.length, REPORTED_FAILURES)) onFailure?.(error.message);
        if (failures >= FETCH_FAILURES_MAX)
          throw new Fault(
            ERROR_CODE.releaseDownloadFailed,
            `${formatBytes(offset)} of ${formatBytes(bytes)} downloaded: ${error.message}`,
            { cause: error },
          );
        await systemClock.sleep(SECOND, { signal });
      }
    }
  } finally {
    closeSync(file);
  }
  return path;
}
