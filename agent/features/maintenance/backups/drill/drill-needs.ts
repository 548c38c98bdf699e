/**
 * Checks the secrets and images that a backup drill's copy of an app needs. A node runs an image by its digest, so
 * content with that digest is the same image. Only the recovery key opens the backed-up secrets; without it, the copy
 * gets the mesh's secrets if they have not changed.
 */
import { createHash } from 'node:crypto';
import type { AgentClient } from '#agent/api/client.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { type DrillCopy, drillLabel } from '#agent/features/deploy/services/public/drill-copy.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { SavedState } from '../format/saved-state.ts';
import { keyOf, type SavedItem, titleOf, withNeeds } from '../state/manifest.ts';

interface Sources {
  readonly client: AgentClient;
  readonly saved: SavedState;
  /** The mesh's current state, in the form in which a backup saves it. */
  readonly current: readonly SavedItem[];
  readonly recoveryKey: string | null;
  /** The private keys that open the backup's secrets. Undefined on a computer without the recovery key. */
  readonly secretsKeys: readonly string[] | undefined;
}

interface Needs {
  readonly secrets: DrillCopy['secrets'];
  /** Notes on what the backup drill cannot prove about a real restore. */
  readonly caveats: readonly string[];
}

/**
 * Checks that the backup has all that the app needs, and returns the secrets for its copy. Throws if the app could not
 * be restored as the drill starts it.
 */
export async function checkNeeds(app: SavedItem, sources: Sources): Promise<Needs> {
  const items = withNeeds(app, sources.saved.manifest.items);
  const absent = app.needs.find((need) => !items.some((item) => keyOf(item) === need));
  if (absent !== undefined) throw new Error(`the backup lacks the ${absent}`);
  for (const item of items)
    await (item.kind === 'image' ? checkImage : checkBlobs)(item, sources).catch((error: unknown) => {
      throw isFault(error, ERROR_CODE.fileStoreBackupUnusable)
        ? new Error(`${titleOf(item)}: ${error.message}`)
        : error;
    });

  const lacksImage = items.some(({ kind, blobs }) => kind === 'image' && blobs.length === 0);
  const caveats = app.omitted.map((text) => `not in the backup: ${text}`);
  const hasHostPaths = app.blobs.some(({ access }) => access === 'host');
  if (hasHostPaths) caveats.push('the backup of its host paths is intact');
  if (lacksImage) caveats.push('a restore also needs the registry of its images');
  const secrets = items.filter(({ kind }) => kind === 'secret');
  if (secrets.length === 0) return { secrets: undefined, caveats };
  if (sources.secretsKeys !== undefined) return { secrets: await sealForNodes(secrets, sources), caveats };
  const changed = secrets.find((item) => liveBlobOf(item, sources)?.id !== item.blobs[0]?.id);
  if (changed !== undefined) throw new Error(`the ${titleOf(changed)} has changed since the backup`);
  return { secrets: undefined, caveats: [...caveats, 'only a drill with the recovery key opens its secrets'] };
}

function liveBlobOf(item: SavedItem, { current }: Sources): SavedItem['blobs'][number] | undefined {
  return current.find((each) => keyOf(each) === keyOf(item))?.blobs[0];
}

async function checkImage(item: SavedItem, { saved }: Sources): Promise<void> {
  for (const { id } of item.blobs) {
    const hash = createHash('sha256');
    for await (const piece of saved.read(item.kind, id)) hash.update(piece);
    if (`sha256:${hash.digest('hex')}` !== id) throw new Error(`the ${titleOf(item)} does not match its digest`);
  }
}

async function checkBlobs(item: SavedItem, { saved, recoveryKey, secretsKeys }: Sources): Promise<void> {
  const { kind, blobs } = item;
  await saved.verify(item);
  for (const { id } of blobs.filter(({ access }) => access === 'private')) {
    if (secretsKeys !== undefined) await saved.readPrivate(kind, id, secretsKeys);
    else if (!(await saved.envelope(kind, id)).readers.some(({ key }) => key === recoveryKey))
      throw new Error(`the ${titleOf(item)} is sealed to an earlier recovery key`);
  }
}

/** Seals each backed-up secret for its current readers only, so that the node that relays the upload cannot read it. */
async function sealForNodes(secrets: readonly SavedItem[], sources: Sources): Promise<DrillCopy['secrets']> {
  const { client, saved, secretsKeys = [] } = sources;
  const online = (await client.call('status', {})).nodes.filter(({ self, liveness }) => self || liveness === 'up');
  const sealed = await Array.fromAsync(secrets, async (item) => {
    const { kind, name, blobs } = item;
    const allowed = liveBlobOf(item, sources)?.on ?? [];
    const nodes = online.map(({ aid }) => aid).filter((aid) => allowed.includes(aid));
    if (nodes.length === 0) throw new Error(`no online node may read the ${titleOf(item)}`);
    const value = await saved.readPrivate(kind, blobs[0]?.id ?? '', secretsKeys);
    return [name, seal(drillLabel(name), value, await client.call('secrets.readers', { name, nodes }))] as const;
  });
  return Object.fromEntries(sealed);
}
