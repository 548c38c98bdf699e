/** Verifies a release's manifest. Every node does so with its own keys. */
import { createHash } from 'node:crypto';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { readSignature, type ReleaseKey, SIGNED_HASH, signatureFault } from '#core/node/minisign.ts';
import { compareReleases, type Offer } from '../install/offer.ts';
import { type Manifest, manifestSchema } from '../public/manifest.ts';

export interface SignedManifest {
  readonly manifest: string;
  /** The contents of one `.minisig` file for each signing key, concatenated. */
  readonly signatures: string;
}

const NEXT = 'Check the address or the file. If it is right, tell the publisher.';

export const isNewer = (version: string, than: string): boolean =>
  compareReleases({ version, signedAt: 0 }, { version: than, signedAt: 0 }) > 0;

export function verifyManifest({ manifest, signatures }: SignedManifest, keys: readonly ReleaseKey[]): Manifest {
  const digest = createHash(SIGNED_HASH).update(manifest).digest();
  const faults = signatures.split(/^(?=untrusted comment:)/m).map((text) => faultOf(text, digest, keys));
  if (!faults.includes(undefined))
    throw new Fault(
      ERROR_CODE.invalidReleaseSignature,
      `the signature of the manifest is invalid: ${faults.join('; ')}`,
      { next: NEXT },
    );
  const { data } = manifestSchema.safeParse(jsonOf(manifest));
  if (data === undefined)
    throw new Fault(ERROR_CODE.releaseForAnotherMachine, 'that is not the manifest of a roboNet release', {
      next: NEXT,
    });
  return data;
}

/**
 * Throws if the manifest's version is older than the running version. An old manifest that is served again could bring
 * back a fixed vulnerability.
 */
export function refuseOlderManifest({ version }: Manifest, running: string): void {
  if (isNewer(running, version))
    throw new Fault(
      ERROR_CODE.releaseOlderThanInstalled,
      `release ${version} is older than ${running}, which is in use`,
      { next: NEXT },
    );
}

/**
 * Returns the offer of the manifest's agent for this processor type. Undefined if there is no such agent that one of
 * the keys has signed.
 */
export function offerFor(manifest: Manifest, arch: string, keys: readonly ReleaseKey[]): Offer | undefined {
  const agent = manifest.agents.find((each) => each.arch === arch);
  if (agent === undefined) return undefined;
  const { bytes, digest } = agent;
  const signature = agent.signatures.find((text) => faultOf(text, Buffer.from(digest, 'hex'), keys) === undefined);
  const { version, build } = manifest;
  return signature === undefined ? undefined : { version, build, arch, bytes, digest, signature };
}

function faultOf(text: string, digest: Uint8Array, keys: readonly ReleaseKey[]): string | undefined {
  const signature = readSignature(text);
  return typeof signature === 'string' ? signature : signatureFault(keys, signature, digest);
}
