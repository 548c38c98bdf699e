/** The release keys that this machine trusts (docs/reference/releases.md#keys). */
import { join } from 'node:path';
import { CONFIG_DIRECTORY } from '#agent/platform/host/paths.ts';
import { Fault } from '#core/errors/fault.ts';
import { readPublicKeys, type ReleaseKey } from '#core/node/minisign.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { SIGNATURE_BYTES_MAX } from '../public/limits.ts';
import type { Publisher } from '../public/manifest.ts';

/** JSON, which the bundler defines for a published release. */
declare const ROBONET_PUBLISHER: string;

/** The service itself cannot write it. */
export const RELEASE_KEY_PATH = join(CONFIG_DIRECTORY, 'release.pub');

export function publisher(): Publisher | undefined {
  return typeof ROBONET_PUBLISHER === 'string' ? (JSON.parse(ROBONET_PUBLISHER) as Publisher) : undefined;
}

/** The owner's file replaces the built-in keys. Any key of the publisher in it stands for that publisher's present keys. */
export function combineKeys(owners: string | undefined, { keys, formerKeys }: Publisher): string {
  const lines = owners?.trim().split(/[\r\n]+/) ?? keys;
  const publishers = [...keys, ...formerKeys];
  return lines.flatMap((line) => (publishers.includes(line.trim()) ? keys : line)).join('\n');
}

/** Throws if the file is unusable, or if there is no key. */
export function trustedKeyText(file = RELEASE_KEY_PATH): string {
  const builtIn = file === RELEASE_KEY_PATH ? publisher() : undefined;
  const read = readTextFile(file, SIGNATURE_BYTES_MAX);
  if (read.kind === 'text') return builtIn === undefined ? read.text : combineKeys(read.text, builtIn);
  if (read.missing && builtIn !== undefined) return combineKeys(undefined, builtIn);
  throw new Fault('RN-AGENT-026', `${file} cannot be used: ${read.why}`);
}

export function trustedKeys(file?: string): readonly ReleaseKey[] {
  return readPublicKeys(trustedKeyText(file));
}
