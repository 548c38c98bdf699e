/** The newer version of an app that follows a catalogue. */
import { hash } from 'node:crypto';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { CatalogUpdate } from '../public/catalog-update.ts';
import type { Containers } from '#agent/platform/workloads/container-spec.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { coversImage } from '../records/delegations.ts';
import type { Draft } from './draft.ts';
import type { Parts } from '../cluster/parts.ts';
import { editSource } from '../public/compose/edit-source.ts';
import { SourceTree } from '../public/compose/source-tree.ts';
import type { SourceReference } from '../records/records.ts';
import { loadSource, saveSource } from '../records/stored-source.ts';
import { refused } from '../public/errors.ts';

export const CATALOG_FILE = 'compose.yaml';
/** Caches each source's Compose file, because an open web page polls every app. */
const files = new WeakMap<SourceReference, ReturnType<SourceTree['read']>>();

/** Returns the app's Compose file if the app follows a catalogue, and otherwise undefined. */
async function followingFile({ platform, records }: Parts, name: string): Promise<string | undefined> {
  const reference = records.sourceOf(name);
  if (reference === undefined) return undefined;
  const file =
    files.get(reference) ?? new SourceTree((await loadSource(platform, reference.digest)).source).read(CATALOG_FILE);
  files.set(reference, file);
  return file.kind === 'text' && /^x-catalog:/m.test(file.text) ? file.text : undefined;
}

/** Returns the app's update from its catalogue, or undefined if there is none. Throws if that cannot be determined. */
export async function catalogUpdateOf(parts: Parts, name: string): Promise<CatalogUpdate | undefined> {
  const compose = await followingFile(parts, name);
  if (compose === undefined) return undefined;
  if (parts.catalogUpdates === undefined)
    throw refused(`${name} follows a catalogue, but none is loaded`, inTerminal('See `robonet app catalog`.'));
  return parts.catalogUpdates(name, compose);
}

/** What a catalogue would change in an app, without any of the app's values. */
type Offer = Pick<CatalogUpdate, 'images' | 'changesSettings'>;

export const hasChanges = ({ images, changesSettings }: Offer): boolean =>
  changesSettings || Object.keys(images).length > 0;

/** Returns null if the app follows no catalogue. Call this on a node that has the app's key. */
export async function catalogOfferHere(parts: Parts, name: string): Promise<Offer | null> {
  if ((await followingFile(parts, name)) === undefined) return null;
  const { images = {}, changesSettings = false } = (await catalogUpdateOf(parts, name)) ?? {};
  return { images, changesSettings };
}

/** Like `catalogOfferHere`, but a node without the app's key asks one that has it. */
export function catalogOfferOf(parts: Parts, name: string): Promise<Offer | null> {
  const { platform, records, encryption } = parts;
  const [key] = records.sealingOf(name).keys;
  if (key === undefined || !encryption.lacksKey(name)) return catalogOfferHere(parts, name);
  return encryption.askReader(name, key, (aid) => platform.rpc.call(aid, 'services.catalog-offer', { name }));
}

export async function followsCatalog(parts: Parts, name: string): Promise<boolean> {
  if (parts.encryption.lacksKey(name)) return (await catalogOfferOf(parts, name)) !== null;
  return (await followingFile(parts, name)) !== undefined;
}

export async function listCatalogUpdates(
  parts: Parts,
  only?: string,
): Promise<OutputOf<Api['services.catalog-updates']>> {
  const found = [];
  for (const { key: name, value } of parts.records.all().filter(({ key }) => key === (only ?? key))) {
    try {
      const { images = {}, changesSettings = false } = (await catalogOfferOf(parts, name)) ?? {};
      const delegation = parts.permissions.delegations.activeOf(name);
      const covered = Object.entries(images).map(([key, image]) =>
        coversImage(delegation, value.spec.containers?.[key]?.image, image),
      );
      const isDelegated = !changesSettings && covered.every(Boolean);
      if (changesSettings || covered.length > 0) found.push({ name, images, isDelegated });
    } catch (error) {
      found.push({ name, images: {}, isDelegated: false, failure: messageOf(error) });
    }
  }
  return found;
}

/**
 * Applies a catalogue update that changes only images, and returns the new containers. The private files stay
 * encrypted, so this needs no right to read them.
 */
export function withCatalogImages(
  draft: Draft,
  containers: Containers,
  { compose, images }: CatalogUpdate,
): Containers {
  const reference = draft.parts.records.sourceOf(draft.name);
  if (reference === undefined || Object.keys(images).length === 0) return containers;
  draft.steps.push(async () => {
    const stored = await loadSource(draft.parts.platform, reference.digest);
    const source = editSource(stored.source, { [CATALOG_FILE]: compose });
    const digest = await saveSource(draft.acting, { ...stored, source }, draft.parts.records.keyOf(draft.name));
    draft.source = { digest, fingerprint: hash('sha256', digest).slice(0, 12) };
  });
  return Object.fromEntries(
    Object.entries(containers).map(([key, each]) => {
      const image = images[key];
      return [key, image === undefined ? each : { ...each, image, pin: undefined }];
    }),
  );
}
