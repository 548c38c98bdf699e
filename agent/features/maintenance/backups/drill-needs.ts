/**
 * No node can open a backup's secrets, so a drill's copy runs with the secrets and images of the mesh. These checks
 * show that the backup has the same ones: a blob's id is an image's digest, or names one value of a secret.
 */
import { isFault } from '#core/errors/fault.ts';
import type { SavedState } from './saved-state.ts';
import { keyOf, type SavedItem, titleOf, withNeeds } from './state/manifest.ts';

interface Proof {
  readonly saved: SavedState;
  /** The state of the mesh. */
  readonly current: readonly SavedItem[];
  readonly recoveryKey: string | null;
  /** Undefined on a computer without the recovery key. */
  readonly secretsKeys: readonly string[] | undefined;
}

/** Throws if the app could not be restored as the drill starts it. Returns what a restore needs besides the backup. */
export async function checkNeeds(app: SavedItem, proof: Proof): Promise<string[]> {
  const items = withNeeds(app, proof.saved.manifest.items);
  const absent = app.needs.find((need) => !items.some((item) => keyOf(item) === need));
  if (absent !== undefined) throw new Error(`the backup lacks the ${absent}`);
  for (const item of items)
    await checkItem(item, proof).catch((error: unknown) => {
      throw isFault(error, 'RN-OBJECT-008') ? new Error(`${titleOf(item)}: ${error.message}`) : error;
    });
  const lacksImage = items.some(({ kind, blobs }) => kind === 'image' && blobs.length === 0);
  return lacksImage ? ['a restore also needs the registry of its images'] : [];
}

async function checkItem(item: SavedItem, { saved, current, recoveryKey, secretsKeys }: Proof): Promise<void> {
  const { kind, blobs } = item;
  await saved.verify(item);
  for (const { id } of blobs.filter(({ access }) => access === 'private')) {
    if (secretsKeys !== undefined) await saved.readPrivate(kind, id, secretsKeys);
    else if (!(await saved.envelope(kind, id)).readers.some(({ key }) => key === recoveryKey))
      throw new Error(`the ${titleOf(item)} is sealed to an earlier recovery key`);
  }
  const live = current.find((each) => keyOf(each) === keyOf(item));
  if (kind === 'secret' && live?.blobs[0]?.id !== blobs[0]?.id)
    throw new Error(`the ${titleOf(item)} has changed since the backup`);
}
