/** The files of a project on this computer whose changes `app up --watch` deploys. */
import { lstatSync, readdirSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path/posix';
import { nativePath } from '#core/node/portable-path.ts';
import { dockerignoreFiles, dockerignoreOf, matcherOf } from './ignore-rules.ts';
import type { LocalFiles } from './local-files.ts';
import type { Reading } from './read-source.ts';
import { child, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { isWithin } from './source-tree.ts';
import type { Build } from './translation/build.ts';

/** Git's folder, and the temporary files of Vim, Emacs, Kate and the JetBrains editors. */
const NEVER_WATCHED = /^(?:\.git|4913|\.#.*|#.*#|\..*\.(?:sw[a-px]|kate-swp)|.*~|.*___jb_\w+___)$/;

/** A file, or a folder with everything in it. All paths of this file are absolute, and in the portable form. */
export interface WatchedPath {
  readonly path: string;
  readonly skips?: (path: string, isFolder: boolean) => boolean;
}

/** A stamp for each file, by path. A stamp changes when its file is saved. */
export type FileStamps = ReadonlyMap<string, string>;

/**
 * Returns the files and folders to watch. For a project with errors, returns only the files that were read before the
 * errors.
 */
export function watchedPaths({
  project,
  app,
  local,
}: Reading & { readonly local: LocalFiles }): readonly WatchedPath[] {
  for (const { path } of app?.seeds.values() ?? []) local.addOwnerFiles(path, LIMITS.ownerBytesMax);
  const read = [...local.files].flatMap(([path, file]) =>
    typeof file === 'string' || file.content !== null ? path : [],
  );
  const plain = [...read, ...(app?.uploads ?? []).map(({ path }) => path)].map((path) => ({ path }));
  if (project === undefined || app === undefined) return plain;
  const sources = Object.keys(app.spec.containers).flatMap((service) =>
    sourcesOf(
      itemsOf(child(project.model, 'services', service, 'develop', 'watch')),
      app.builds.find((build) => build.service === service),
    ),
  );
  const bases = app.baseBuilds.flatMap((build) => sourcesOf([], build));
  return [{ path: join(project.directory, '.env') }, ...plain, ...sources, ...bases];
}

/** Returns the paths of a service's `develop.watch` rules, or its whole build context if it has no rules. */
function sourcesOf(rules: readonly Field[], build: Build | undefined): readonly WatchedPath[] {
  const isIgnored = ignoredBy(build);
  if (build === undefined) return rules.map((rule) => pathOfRule(rule, isIgnored));
  const { context, file } = build;
  const recipe = [file, ...dockerignoreFiles(context, file)].map((path) => ({ path }));
  if (rules.length > 0) return [...recipe, ...rules.map((rule) => pathOfRule(rule, isIgnored))];
  const additional = Array.from(build.folders.values(), (path) => ({ path, skips: ignoredIn(path) }));
  return [...recipe, { path: context, skips: isIgnored }, ...additional];
}

export const ignoredBy = (build: Build | undefined): NonNullable<WatchedPath['skips']> =>
  build === undefined ? () => false : ignoredIn(build.context, build.file);

function ignoredIn(context: string, dockerfile?: string): NonNullable<WatchedPath['skips']> {
  const ignores = dockerignoreOf(nativePath(context), dockerfile && nativePath(dockerfile));
  return (path, isFolder) => path !== context && isWithin(context, path) && ignores(relative(context, path), isFolder);
}

export function pathOfRule(rule: Field, isIgnored: NonNullable<WatchedPath['skips']>): WatchedPath {
  const root = textOf(child(rule, 'path'));
  const patternsOf = (key: string): string => itemsOf(child(rule, key)).map(textOf).join('\n');
  const ignores = matcherOf(patternsOf('ignore'));
  const includes = matcherOf(patternsOf('include') || '**');
  const skips = (path: string, isFolder: boolean): boolean => {
    const inside = relative(root, path);
    return isIgnored(path, isFolder) || ignores(inside, isFolder) || (!isFolder && !includes(inside, false));
  };
  return { path: root, skips };
}

export function stampFiles(watched: readonly WatchedPath[]): FileStamps {
  const stamps = new Map<string, string>();
  const visit = (path: string, root: WatchedPath): void => {
    const isRoot = path === root.path;
    try {
      // A build sends a link inside its context as a link.
      const status = isRoot ? statSync(nativePath(path)) : lstatSync(nativePath(path));
      const isFolder = status.isDirectory();
      if (!isRoot && (NEVER_WATCHED.test(basename(path)) || root.skips?.(path, isFolder) === true)) return;
      if (isFolder) for (const name of readdirSync(nativePath(path))) visit(join(path, name), root);
      else stamps.set(path, [status.mtimeMs, status.size, status.mode, status.ino].join());
    } catch (error) {
      // A file that is missing or unreadable has no stamp. If it matters, the deployment reports it.
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    }
  };
  for (const root of watched) visit(root.path, root);
  return stamps;
}

export function changedFiles(before: FileStamps, after: FileStamps): readonly string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter((path) => before.get(path) !== after.get(path));
}
