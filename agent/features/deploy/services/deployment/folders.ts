/** Plans what happens to the writable folders beside a Compose file: the first copy, and later edits. */
import { join } from 'node:path/posix';
import { errors } from '../public/compose/errors.ts';
import { ownerFilesOf } from '../public/containers.ts';
import { volumeTitle } from '../public/volume-names.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { assert } from '#core/errors/assert.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { FileComparison, FolderListing } from '../public/schemas.ts';
import type { FolderUse } from '../public/source.ts';
import { listingOf } from '../data/owner-files.ts';
import type { Draft } from './draft.ts';
import { slowHash } from './slow-hash.ts';
import type { Translation } from './source.ts';

const LINES_SHOWN = 5;
const CHARACTERS_SHOWN = 200;

export interface ExistingVolumes {
  readonly names: readonly string[];
  readonly holder: string | undefined;
}

interface Folder {
  readonly volume: string;
  /** The folder's path relative to the project, such as ./config. */
  readonly path: string;
  readonly listing: FolderListing;
  /** How to settle a conflict, if not with `app cp`. */
  readonly next?: Advice;
}

export const asTyped = ({ tree }: Translation, path: string): string =>
  tree.relative(path).replace(/^(?!\.\.?(?:\/|$))/, './');

/**
 * Plans a notice, and a watch for new files, for the project folders that volumes replace. Under Docker, the owner and
 * the app would share these folders. Only a source from a computer has any.
 */
export function planReplacedFolders({ name, current, effects, steps, parts }: Draft, translation: Translation): void {
  const { app, source, tree } = translation;
  if (source.host === undefined) return;
  for (const [path, use] of tree.folderUses) {
    const text = describeUse(name, asTyped(translation, path), path, use);
    if (text !== undefined) effects.push({ kind: 'host-path', level: 'notice', subject: path, text });
  }
  const copied = [...app.folders].filter(([, path]) => !isLive(tree.folderUses.get(path)));
  const added = copied.filter(([volume]) => current?.volumes?.[volume] === undefined);
  if (added.length > 0) {
    const paths = added.map(([, path]) => asTyped(translation, path)).join(', ');
    const text = `Volumes take the place of ${paths}: ${name} does not write there, and gets only small files from there, at each \`app up\`. To share a folder with it, run \`app up\` on a node.`;
    effects.push({ kind: 'host-path', level: 'notice', subject: name, text });
  }
  steps.push(async () =>
    parts.replacedFolders.watch(
      name,
      source.host,
      copied.map(([, path]) => path),
    ),
  );
}

export const isLive = (use: FolderUse | undefined): boolean => use?.kind === 'live' || use?.kind === 'shown';

const REASONS: Readonly<Record<NonNullable<FolderUse['reason']>, string>> = {
  outside: 'it is outside the project',
  'other-disk': 'it is on another disk',
  project: 'it contains the project',
  tracked: 'Git tracks files in it',
  foreign: 'it belongs to another user',
  large: 'it is too large to be copied with the app',
  'no-space': 'the node has no space for a copy of it',
};

function describeUse(app: string, typed: string, path: string, { kind, reason }: FolderUse): string | undefined {
  if (kind === 'live')
    return `${typed} will show its volume while ${app} is on this node. Its present files stay beside it until you delete them.`;
  if (reason === undefined) return undefined;
  return kind === 'host'
    ? `${typed} is a host path, because ${REASONS[reason]}. It gets no snapshots and no copies, and ties ${app} to its node.`
    : `${app} uses a volume in place of ${typed}, which cannot show that volume because ${REASONS[reason]}. To use the folder itself, fetch the app's files with \`robonet app cp\`, and write ${path} in the Compose file.`;
}

/**
 * Plans the first copy or the edits of each writable folder, and returns each volume's `ownerFiles` digest. A volume
 * whose folder is now missing or empty keeps its digest.
 */
export async function planFolders(
  draft: Draft,
  translation: Translation,
  { names, holder }: ExistingVolumes,
  canSend: boolean,
): Promise<ReadonlyMap<string, string>> {
  const { name, current, effects, acting, parts } = draft;
  const { app, tree } = translation;
  const digests = new Map(current && ownerFilesOf(current));
  for (const [volume, seed] of app.seeds) {
    const path = asTyped(translation, seed.path);
    const listing = listingOf(tree, path);
    const { hashes, executables } = listing;
    const isPartial = tree.isPartial(path);
    const exists = holder !== undefined && names.includes(volume);
    if (!exists) {
      await acting.api.call('volumes.import', { volume: `${name}/${volume}`, dryRun: true });
      draft.imports.push({ volume, path, isRequired: isPartial || (!canSend && hashes.length > 0) });
      effects.push({
        kind: 'volume-filled',
        level: 'change',
        subject: volume,
        text: `${volumeTitle(volume)}: fill from ${path}`,
      });
    } else if (isPartial && draft.moveIn === undefined) {
      const unread = listOf(listing.unread.map((each) => (each === '' ? path : `${path}/${each}`)));
      const text = `${name} keeps its own ${unread}: links, unreadable files, and files beyond the size limits are not compared. If you have edited such a file, send it with \`robonet app cp\`.`;
      effects.push({ kind: 'file-kept', level: 'notice', subject: path, text });
    }
    if (!canSend || hashes.length === 0) continue;

    const digest = await slowHash(JSON.stringify([...hashes, ...executables]), `${name}/${volume}`);
    const isOpen = mayCompareFiles(draft);
    const folder = { volume, path, listing };
    const canCompare = exists && isOpen;
    if (digest === digests.get(volume)) {
      if (canCompare && parts.nodes.isOnline(holder)) await reportUndelivered(draft, folder, holder);
      continue;
    }
    const isEdited = canCompare ? await planEdits(draft, translation, folder, holder) : true;
    // A running app is not restarted for a folder that brings nothing new.
    if (isEdited || current?.volumes?.[volume] === undefined) digests.set(volume, digest);
  }
  for (const volume of digests.keys()) {
    if (isLive(tree.folderUses.get(app.folders.get(volume) ?? ''))) continue;
    if (app.seeds.has(volume) || app.files.has(volume) || app.spec.volumes?.[volume] === undefined) continue;
    const text = `The ${volumeTitle(volume)} keeps its files: an empty or missing folder deletes nothing.`;
    effects.push({ kind: 'file-kept', level: 'notice', subject: volume, text });
  }
  return digests;
}

/** Returns the hashes with which a folder's files were fetched, by their paths in the folder. */
function fetchedIn(
  fetched: Readonly<Record<string, string>>,
  folder: string,
  { hashes }: FolderListing,
): [string, string][] {
  const byPath = new Map(Object.entries(fetched));
  return hashes.flatMap(([file]): [string, string][] => {
    const hash = byPath.get(join(folder, file));
    return hash === undefined ? [] : [[file, hash]];
  });
}

export async function compare(
  { name, acting, fetched = {} }: Draft,
  { volume, path, listing: files }: Folder,
  holder: string,
  { adopt = false, signal }: { readonly adopt?: boolean; readonly signal: AbortSignal },
): Promise<FileComparison> {
  const listing = { ...files, fetched: fetchedIn(fetched, path, files) };
  const [result] = await Array.fromAsync(
    acting.streams.open(holder, 'services.compare-files', { name, volume, adopt }, { signal, upload: [listing] }),
  );
  assert(result !== undefined, 'each upload is answered');
  return result;
}

/**
 * Adds a notice for each earlier edit that never reached the volume. An app may change a file between the plan and the
 * merge, as when it saves its settings on exit.
 */
export async function reportUndelivered(draft: Draft, folder: Folder, holder: string): Promise<void> {
  const { name, effects, signal } = draft;
  const result = await compare(draft, folder, holder, { signal }).catch((error: unknown) => {
    // A deployment without edits does not depend on the holder.
    if (!isFault(error)) throw error;
    const text = `Whether your earlier edits of ${folder.path} have arrived is unknown: ${error.message}.`;
    effects.push({ kind: 'file-kept', level: 'notice', subject: folder.path, text });
    return undefined;
  });
  if (result?.hasManifest !== true) return;
  for (const subject of result.conflicts.map(({ path }) => `${folder.path}/${path}`)) {
    const step = folder.next?.next ?? 'Fetch its version, or send yours, with `robonet app cp`.';
    const text = `Your edit of ${subject} has not arrived, because ${name} changed the file too. ${step}`;
    effects.push({ kind: 'file-conflict', level: 'notice', subject, text });
  }
}

/**
 * Plans the owner's edits of one folder, and returns whether the owner has changed a file. Throws if the app has
 * changed the same file.
 */
export async function planEdits(
  draft: Draft,
  translation: Translation,
  folder: Folder,
  holder: string,
): Promise<boolean> {
  const { name, effects, parts } = draft;
  const { path, listing } = folder;
  const notice = (files: readonly string[], why: string): void => {
    if (files.length > 0)
      effects.push({ kind: 'file-kept', level: 'notice', subject: path, text: `In ${path}, ${listOf(files)}: ${why}` });
  };
  const comparison = await compare(draft, folder, holder, { signal: draft.signal });
  const { hasManifest, isEdited, sent, rebased = [], settled, conflicts, removed, deleted } = comparison;

  const isBaseUnknown = !hasManifest && parts.records.deploymentsOf(name).sources.length === 0;
  if (!hasManifest || settled.length + rebased.length > 0) {
    // The version that the owner has fetched becomes the base, against which the node then merges the edit.
    const bases = fetchedIn(draft.fetched ?? {}, path, listing).filter(
      ([file]) => !isBaseUnknown && rebased.includes(file),
    );
    const hashes = [...listing.hashes.filter(([file]) => isBaseUnknown || !sent.includes(file)), ...bases];
    draft.steps.push(async ({ signal }) => {
      await compare(draft, { ...folder, listing: { ...listing, hashes } }, holder, { adopt: true, signal });
    });
  }
  if (isBaseUnknown) {
    notice(
      [...sent, ...conflicts.map((each) => each.path)],
      "the app's copy differs and stays, because it is unknown who changed it. Send yours with `robonet app cp`.",
    );
    return false;
  }
  if (conflicts.length > 0) throw conflictFault(draft, translation, folder, conflicts);
  for (const file of sent)
    effects.push({ kind: 'file-sent', level: 'change', subject: `${path}/${file}`, text: `send ${path}/${file}` });
  for (const subject of deleted.map((file) => `${path}/${file}`))
    effects.push({ kind: 'file-deleted', level: 'change', subject, text: `delete ${subject}` });
  if (deleted.length > 0) {
    const text = `About to delete from ${name} what you removed from ${path}: ${listOf(deleted)}.`;
    effects.push({ kind: 'file-deleted', level: 'confirm', subject: path, text });
  }
  notice(removed, 'missing here, but kept in the app, which may need it. Delete it with `robonet app exec`.');
  return isEdited || deleted.length > 0;
}

/**
 * Returns the error for files that both the owner and the app have changed. The files are private, so a manager sees
 * only their names.
 */
function conflictFault(
  { name, by }: Draft,
  { tree }: Translation,
  folder: Folder,
  conflicts: FileComparison['conflicts'],
): Fault {
  const lines = conflicts.flatMap(({ path, text }) => {
    const own = tree.read(`${folder.path}/${path}`);
    const isText = text !== undefined && own.kind === 'text' && !`${text}${own.text}`.includes('\0');
    const both = isText && by.isManager !== true ? differenceOf(own.text, text) : [];
    return [`both you and ${name} have changed ${folder.path}/${path}`, ...both];
  });
  return new Fault(errors.invalidComposeFile, lines.join('\n'), {
    next:
      folder.next ??
      inTerminal(
        `Fetch the app's version with \`robonet app cp ${name} CONTAINER:PATH FILE\` and edit that, or send yours the other way. Then run \`robonet app up\`.`,
      ),
  });
}

/**
 * Returns the labelled lines that only one of the two texts has. If the texts differ only in the order or count of
 * lines, returns each text from the first difference on.
 */
function differenceOf(ownText: string, appText: string): readonly string[] {
  const own = ownText.split('\n');
  const app = appText.split('\n');
  const onlyOwn = linesOnlyIn(own, app);
  const onlyApp = linesOnlyIn(app, own);
  const hasSameLines = onlyOwn.length === 0 && onlyApp.length === 0;
  let first = 0;
  while (first < own.length && own[first] === app[first]) first += 1;
  return [
    ...labelled('yours', ownText, hasSameLines ? own.slice(first) : onlyOwn),
    ...labelled("the app's", appText, hasSameLines ? app.slice(first) : onlyApp),
  ];
}

function linesOnlyIn(lines: readonly string[], other: readonly string[]): readonly string[] {
  const shared = new Set(['', ...other]);
  return lines.filter((line) => !shared.has(line));
}

function labelled(label: string, text: string, lines: readonly string[]): readonly string[] {
  const shown = lines.filter((line) => line !== '').slice(0, LINES_SHOWN);
  if (shown.length === 0) return [`  ${label}: (${text === '' ? 'empty or deleted' : 'no further lines'})`];
  return shown.map((line) => `  ${label}: ${line.slice(0, CHARACTERS_SHOWN)}`);
}

/** Whether the plan may tell its caller anything about the app's own files. */
export function mayCompareFiles({ name, parts, by }: Draft): boolean {
  return !parts.permissions.isClosedTo(name, by);
}
