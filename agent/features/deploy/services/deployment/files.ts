/** Plans what happens to the writable single files of a Compose project. Each is kept in a volume of its own. */
import { inTerminal } from '#core/errors/advice.ts';
import { dirname } from 'node:path/posix';
import { listingOfFile } from '../data/owner-files.ts';
import { conversionsOf, fileMountsOf, type VolumeMount } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import type { Draft } from './draft.ts';
import { asTyped, type ExistingVolumes, mayCompareFiles, planEdits, reportUndelivered } from './folders.ts';
import type { Translation } from './source.ts';

/** Returns a mount's path in its volume. A file that the owner has renamed keeps its name in the volume. */
export function subpathOf(current: ServiceSpec | undefined, mount: VolumeMount): string | undefined {
  const earlier = current && fileMountsOf(current).get(mount.source);
  return earlier?.subpath ?? mount.subpath;
}

/**
 * Returns the `ownerFiles` digest of each file's volume. Only a private file has one, since it travels in the source's
 * encrypted part. The digest is that in the secret's name, against which no viewer can test a guess.
 */
export function privateFileDigests(
  { app, project }: Translation,
  secret: string | undefined,
): readonly (readonly [string, string | undefined])[] {
  const digest = secret?.split('.').at(-1);
  return [...app.files].map(([volume, path]) => [volume, project.environmentFiles.has(path) ? digest : undefined]);
}

/**
 * Plans the return of the files when the app is removed, and a notice for each new one. Under Docker, the owner and the
 * app would share these files. Only a source from a computer has any.
 */
export function planFileReturns(draft: Draft, translation: Translation): void {
  const { name, current, effects } = draft;
  const { app, source, tree } = translation;
  if (source.host === undefined) return;
  for (const [volume, file] of app.files) {
    const isReturned = tree.folderUses.get(file)?.kind === 'file';
    if (isReturned) draft.fileNode = source.node;
    if (current?.volumes?.[volume] !== undefined) continue;
    const path = asTyped(translation, file);
    const back = isReturned
      ? "If the app changes its copy, `app down` puts that in the file's place, and keeps your file beside it."
      : "The app's changes never reach your file; `app cp` fetches them.";
    const text = `${name} uses a copy of ${path}, so your edits reach it only at the next \`app up\`. ${back}`;
    effects.push({ kind: 'host-path', level: 'notice', subject: path, text });
  }
}

/** Plans the first copy or the edit of each file. Throws if both the owner and the app have changed one. */
export async function planFiles(
  draft: Draft,
  translation: Translation,
  spec: ServiceSpec,
  { names, holder }: ExistingVolumes,
): Promise<void> {
  const { name, current, effects, parts } = draft;
  const { app, tree } = translation;
  const conversions = conversionsOf(current, spec);
  for (const [volume, file] of app.files) {
    const path = asTyped(translation, file);
    const mount = fileMountsOf(spec).get(volume);
    const conversion = conversions.find((each) => each.mount.source === volume);
    const send = (): void =>
      void effects.push({ kind: 'file-sent', level: 'change', subject: path, text: `send ${path}` });
    if (conversion?.kind === 'file') {
      // The node moves the app's own copy into the volume.
      if (conversion.bundle !== mount?.files) send();
    } else if (holder === undefined || !names.includes(volume)) {
      if (!isGlobal(spec) || tree.isPartial(file)) await planImport(draft, volume, path, tree.isPartial(file));
    } else if (mount?.subpath === undefined || tree.isPartial(file)) {
      const text = `${path} is too large or cannot be read, so it is not compared, and ${name} keeps its own file. If you have edited yours, send it with \`robonet app cp\`.`;
      if (draft.moveIn === undefined) effects.push({ kind: 'file-kept', level: 'notice', subject: path, text });
    } else if (mayCompareFiles(draft)) {
      const listing = listingOfFile(mount.subpath, tree.bundle(file));
      const next = inTerminal(
        `To keep the app's version, copy it over yours with \`robonet app cp ${name} CONTAINER:${mount.target} ${path}\`, or undo your edit. To replace it with yours, run \`robonet volume import ${name}/${volume} ${path}\`. Then run \`robonet app up\`.`,
      );
      const folder = { volume, path: dirname(path), listing, next };
      const earlier = current && fileMountsOf(current).get(volume);
      const isEdited = mount.files !== earlier?.files || mount.ownerFiles !== earlier?.ownerFiles;
      if (isEdited) await planEdits(draft, translation, folder, holder);
      else if (parts.nodes.isOnline(holder)) await reportUndelivered(draft, folder, holder);
    }
  }
}

/** An import keeps the file's owner. Without one, the node creates the file for root. */
async function planImport(draft: Draft, volume: string, path: string, isRequired: boolean): Promise<void> {
  const { name, acting, imports, effects } = draft;
  await acting.api.call('volumes.import', { volume: `${name}/${volume}`, dryRun: true });
  imports.push({ volume, path, isRequired });
  effects.push({
    kind: 'volume-filled',
    level: 'change',
    subject: volume,
    text: `volume ${volume}: fill from ${path}`,
  });
}
