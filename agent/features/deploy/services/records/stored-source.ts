/** Reads the source that the mesh keeps for a version. Its private part has an encryption of its own. */
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import { refused } from '../public/errors.ts';
import { appSource, sourceView, type SourceView } from '../public/source.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import { isPairedManager } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { digestSchema } from '#agent/platform/workloads/container-spec.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import type { Fault } from '#core/errors/fault.ts';
import { Records } from './records.ts';
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { DataKey } from '#agent/features/security/secrets/contract.ts';
import { filesOf, loadFiles, saveFiles } from './sealed-files.ts';

const storedSource = sourceView.extend({
  source: z.object(appSource.shape),
  /** The digest of each read-only mount's files, by path. The definition refers to the same bundles. */
  bundles: z.record(z.string(), digestSchema),
  /** The path of the project folder that fills each volume, by volume name. */
  folders: z.record(z.string(), z.string()),
  /** The encrypted JSON of `privatePart`. Null if that part is empty, or no node was trusted with it. */
  sealed: envelope.extend({ ciphertext: z.string() }).nullable(),
});
export type StoredSource = z.infer<typeof storedSource>;

export const privatePart = appSource.pick({ files: true, variables: true });

/**
 * Returns the label under which a source's private part is encrypted. No secret has a space in its name, so a forged
 * source cannot make a node decrypt a secret.
 */
export const sealLabel = (name: string): string => `source of ${name}`;

export async function loadSource(platform: Platform, digest: string): Promise<StoredSource> {
  const [file] = await loadFiles(platform, digest);
  return validate(storedSource, JSON.parse(Buffer.from(file?.content ?? '', 'base64').toString()));
}

/** Whether no current member can decrypt the source's private part. */
export const isLost = ({ members }: Platform, { sealed }: StoredSource): boolean =>
  sealed?.readers.every(({ aid }) => members.get(aid) === undefined) === true;

/** Stores a source in the mesh, and returns its digest. */
export async function saveSource(platform: Platform, stored: StoredSource, key: DataKey | undefined): Promise<string> {
  const files = [{ path: '', mode: 0o600, content: Buffer.from(JSON.stringify(stored)).toString('base64') }];
  return saveFiles(platform, files, key);
}

/** Encrypts the app's sources anew for the nodes that can read its private values. */
export async function shareSources(
  platform: Platform,
  records: Records,
  name: string,
  nodes: readonly string[],
): Promise<void> {
  const keys = await platform.api.call('secrets.readers', { name: `app.${name}`, nodes });
  const replaced = new Map<string, string>();
  for (const digest of new Set(records.deploymentsOf(name).sources.map((each) => each.digest))) {
    const stored = await loadSource(platform, digest);
    const text = await unsealHere(platform, name, stored);
    if (text !== undefined)
      replaced.set(
        digest,
        await saveSource(platform, { ...stored, sealed: seal(sealLabel(name), text, keys) }, records.keyOf(name)),
      );
  }
  for (;;) {
    const entry = await records.deployments.get(name);
    if (entry === undefined) return;
    const sources = entry.value.sources.map((each) => ({ ...each, digest: replaced.get(each.digest) ?? each.digest }));
    const { succeeded } = await records.deployments.transact({
      checks: [{ kind: 'revision', key: name, equals: entry.revision }],
      writes: [{ kind: 'put', key: name, value: { ...entry.value, sources } }],
    });
    if (succeeded) return;
  }
}

/** Decrypts a source's private part. Returns undefined if there is none, or this node is not among its readers. */
export async function unsealHere(
  platform: Platform,
  name: string,
  { sealed }: StoredSource,
): Promise<string | undefined> {
  return sealed === null ? undefined : (await platform.use('secrets')).open(sealLabel(name), sealed);
}

export function privateFilesOf(platform: Platform, name: string, by: Principal): Touch {
  const next = isPairedManager(platform, by) ? 'Use a browser that is paired as an admin.' : undefined;
  const right = { action: `read the passwords and other private files of ${name}`, isComplete: true } as const;
  return { kind: 'admin', action: `use the private files of ${name}`, next, right };
}

const unreadable = (name: string): Fault =>
  refused(
    `no reachable node can decrypt the private files of ${name}`,
    advise`Start a node that could run the app when it was deployed. ${inTerminal('Or run `robonet app up` in its folder.')}`,
  );

/** Streams the decrypted private part of a source as JSON. */
export async function* sendPrivatePart(platform: Platform, name: string, digest: string): AsyncGenerator<Uint8Array> {
  const text = await unsealHere(platform, name, await loadSource(platform, digest));
  if (text === undefined) throw unreadable(name);
  yield Buffer.from(text);
}

/** Returns a source without any of its files. */
export function outlineOf({ source, withheld, variables, bundles }: StoredSource): SourceView {
  const files = Object.entries(source.files).filter(([, file]) => typeof file === 'string' || file.content !== null);
  const paths = [...files.map(([path]) => path), ...Object.keys(bundles), ...withheld];
  return { source: { ...source, files: {} }, withheld: [...new Set(paths)].sort(), variables };
}

/** Returns the public part of a source, including the files of its read-only mounts. */
export async function publicSource(
  platform: Platform,
  name: string,
  { source, withheld, variables, bundles }: StoredSource,
): Promise<SourceView> {
  const records = new Records(platform.store);
  const files = { ...source.files };
  for (const [root, bundle] of Object.entries(bundles))
    for (const { path, ...file } of await filesOf(platform, records, name, bundle)) files[join(root, path)] = file;
  return { source: { ...source, files }, withheld, variables };
}

export async function wholeSource(
  platform: Platform,
  name: string,
  digest: string,
  by: Principal,
): Promise<SourceView> {
  const stored = await loadSource(platform, digest);
  const view = await publicSource(platform, name, stored);
  const { sealed, withheld } = stored;
  if (sealed === null && withheld.length === 0) return view;
  platform.policy.check(by, [privateFilesOf(platform, name, by)]);
  const readers = platform.members.online().filter(({ aid }) => sealed?.readers.some((reader) => reader.aid === aid));
  const reader = readers.find(({ self }) => self) ?? readers[0];
  if (reader === undefined) throw unreadable(name);
  const bytes = reader.self
    ? sendPrivatePart(platform, name, digest)
    : platform.as(by).streams.open(reader.aid, 'services.private-source', { name, digest });
  const { files, variables } = validate(privatePart, await json(bytes));
  return { ...view, withheld: [], source: { ...view.source, variables, files: { ...view.source.files, ...files } } };
}
