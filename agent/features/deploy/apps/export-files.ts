/** Writes the files of an exported app, with the modes that its containers need under Docker. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, posix } from 'node:path';
import { readStoredSource } from '#agent/features/deploy/services/public/compose/read-source.ts';
import { bytesOf } from '#agent/features/deploy/services/public/compose/source-tree.ts';
import type { AppSource, SourceFile } from '#agent/features/deploy/services/public/source.ts';
import { child, entriesOf, itemsOf, textOf } from '#agent/lib/compose/field.ts';

/** Returns the source's paths of the files that Docker mounts into a container. Secrets are among them. */
export function mountedFilesOf(name: string, source: AppSource): readonly string[] {
  const { project, tree } = readStoredSource(name, source, []);
  const services = entriesOf(child(project?.model, 'services'));
  const mounts = services.flatMap(([, service]) => itemsOf(child(service, 'volumes')));
  const paths = [
    ...entriesOf(child(project?.model, 'secrets')).map(([, secret]) => textOf(child(secret, 'file'))),
    ...mounts.map((mount) => textOf(child(mount, 'source'))),
  ];
  return Object.keys(source.files).filter(
    (path) => paths.includes(tree.absolute(path)) && tree.kindOf(path) === 'file',
  );
}

/**
 * Returns the folders and files that the app has in a volume, relative to the project. The source has them only as they
 * were deployed.
 */
export function writablePathsOf(name: string, source: AppSource): readonly { path: string; isLive: boolean }[] {
  const { app, tree } = readStoredSource(name, source, []);
  const live = [...tree.folderUses].flatMap(([path, { kind }]) => (kind === 'live' || kind === 'shown' ? path : []));
  const paths = new Set([...live, ...(app?.folders.values() ?? []), ...(app?.files.values() ?? [])]);
  return [...paths].map((path) => ({ path: posix.relative(tree.directory, path) || '.', isLive: live.includes(path) }));
}

/**
 * Writes files below `folder`. Recorded modes are set regardless of the umask, because they are part of a mount's
 * version. Only the user can read a file without a recorded mode. If such a file is among the `mounted`, a container's
 * user must read it too, so it is `folder` that keeps other users out.
 */
export function writeFiles(
  folder: string,
  files: readonly (readonly [string, SourceFile])[],
  mounted: readonly string[],
): void {
  const modeOf = (file: SourceFile): number | undefined => (typeof file === 'object' ? file.mode : undefined);
  for (const [path, file] of files) {
    const bytes = bytesOf(file);
    mkdirSync(bytes === null ? path : dirname(path), { recursive: true });
    if (bytes !== null) writeFileSync(path, bytes, { mode: 0o600 });
  }
  for (const [path, file] of files) {
    const mode = modeOf(file);
    if (mode !== undefined) chmodSync(path, mode);
  }
  const secrets = files.filter(([path, file]) => modeOf(file) === undefined && mounted.includes(path));
  if (secrets.length > 0) chmodSync(folder, 0o700);
  for (const [path] of secrets) chmodSync(path, 0o644);
}
