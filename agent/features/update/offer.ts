/**
 * Releases that nodes pass on to each other: what is said of one, and which of several are worth fetching. Digest and time are believed for the signature; version, build and size are only
 * said, until the release itself is here. Pure.
 */
import * as z from 'zod';
import { fromHex } from '#core/bytes/bytes.ts';
import { Fault } from '#core/errors/fault.ts';
import { readSignature, type ReleaseKey, signatureFault } from '#core/node/minisign.ts';
import { RELEASE_BYTES_MAX, SIGNATURE_BYTES_MAX } from './limits.ts';
import type { Release } from './release.ts';

export const offerSchema = z.strictObject({
  version: z.string().max(64),
  build: z.string().max(64),
  arch: z.string().max(16),
  /** Of the file, packed or not, as it was signed. */
  bytes: z.int().min(1).max(RELEASE_BYTES_MAX),
  /** What the signature is over, in hexadecimal. */
  digest: z.string().regex(/^[0-9a-f]{128}$/),
  /** The whole `.minisig`. */
  signature: z.string().max(SIGNATURE_BYTES_MAX),
});

export type Offer = z.infer<typeof offerSchema>;

/** One that a node has. */
export interface OfferBy {
  readonly node: { readonly aid: string; readonly name: string };
  readonly offer: Offer;
}

/** A release and when it was signed (see {@link signedAt}). */
export type Dated = Release & { readonly signedAt: number };

/** One that is worth fetching, with all who have it. */
export interface Candidate {
  readonly offer: Offer;
  readonly holders: readonly OfferBy['node'][];
}

/** Those that are signed by one of these keys and not older than the release in use, the newest first: where one is not what it was said to be, the next may be. */
export function worthFetching(inUse: Dated, offers: readonly OfferBy[], keys: readonly ReleaseKey[]): readonly Candidate[] {
  const candidates: (Candidate & { readonly holders: OfferBy['node'][] })[] = [];
  for (const { node, offer } of offers) {
    if (offer.build === inUse.build || !isSigned(offer, keys) || compareReleases(dated(offer), inUse) < 0) continue;
    const same = candidates.find(({ offer: other }) => (['digest', 'bytes', 'build', 'version'] as const).every((field) => other[field] === offer[field]));
    if (same === undefined) candidates.push({ offer, holders: [node] });
    else same.holders.push(node);
  }
  return candidates.toSorted((a, b) => compareReleases(dated(b.offer), dated(a.offer)) || (a.offer.digest < b.offer.digest ? -1 : 1));
}

/** Somebody who is trusted has signed a file of this digest. */
function isSigned({ signature: text, digest }: Offer, keys: readonly ReleaseKey[]): boolean {
  const signature = readSignature(text);
  return typeof signature !== 'string' && signatureFault(keys, signature, fromHex(digest) ?? new Uint8Array(0)) === undefined;
}

function dated(offer: Offer): Dated {
  return { ...offer, signedAt: signedAt(offer.signature) };
}

/** When it was signed, in seconds since 1970, as minisign writes it by itself into the comment that it signs, too; 0 where somebody wrote another one. */
export function signedAt(signatureText: string): number {
  const signature = readSignature(signatureText);
  return typeof signature === 'string' ? 0 : Number(/\btimestamp:(\d{1,12})\b/.exec(signature.comment)?.[1] ?? 0);
}

/** Whoever has an old release that was signed once could bring back a hole that is mended: it takes a person on the machine who says so. */
export function refuseOlder(release: Dated, inUse: Dated): void {
  if (release.build === inUse.build || compareReleases(release, inUse) >= 0) return;
  const how = release.version === inUse.version ? (release.signedAt === 0 ? 'its signature has no date' : 'it was signed earlier') : 'its version is lower';
  throw new Fault('RN-AGENT-029', `release ${release.version} (${release.build}) is older than ${inUse.version} (${inUse.build}), which is in use: ${how}`);
}

/** Orders by version, then by the time of signing. Positive if `a` is newer. */
export function compareReleases(a: Pick<Dated, 'version' | 'signedAt'>, b: Pick<Dated, 'version' | 'signedAt'>): number {
  const [left, right] = [a, b].map(({ version }) => version.split(/[.-]/).slice(0, 3).map(Number)) as [number[], number[]];
  for (let at = 0; at < 3; at += 1) {
    const difference = (left[at] || 0) - (right[at] || 0);
    if (difference !== 0) return difference;
  }
  return a.signedAt - b.signedAt;
}
