/**
 * The `sync` rules of `app up --watch`. Their files go into an image above the service's own, so that a restart or a
 * move keeps them.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path/posix';
import { child, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import type { Project } from '#agent/lib/compose/project.ts';
import { nativePath, portablePath } from '#core/node/portable-path.ts';
import type { ContextFolder } from './context-files.ts';
import { refusal } from './read-source.ts';
import { isWithin } from './source-tree.ts';
import type { App } from './translation/app.ts';
import { type Build, localImageName } from './translation/build.ts';
import { type FileStamps, ignoredBy, pathOfRule, stampFiles } from './watched-files.ts';

export interface WatchSession {
  /** The watched files when the watch began. */
  readonly initial: FileStamps;
  /** The files that have since been sent for a service's own build, which therefore has them, by service. */
  readonly built: Map<string, Set<string>>;
}

export interface SyncBuild extends Build {
  /** The main context and those of `folders`, reduced to the files that the rules deliver. */
  readonly contexts: readonly ContextFolder[];
}

/** Returns a build for each service whose rules have files to deliver. */
export function syncBuildsOf(project: Project, app: App, session: WatchSession): readonly SyncBuild[] {
  return Object.entries(app.spec.containers).flatMap(([service, { image }]) => {
    const build = app.builds.find((each) => each.service === service);
    const rules = syncRulesOf(project, app, service).flatMap((rule) => {
      const delivery = deliveryOf(rule, build, session);
      return delivery === undefined ? [] : { ...delivery, at: rule.at, target: textOf(child(rule, 'target')) };
    });
    const [first] = rules;
    if (first === undefined) return [];
    const lines = rules.map(
      ({ source }, index) => `ARG TARGET${index}\nCOPY --from=rule${index} ${source} $TARGET${index}`,
    );
    return {
      at: first.at,
      service,
      image: localImageName(project, `${service}-synced`),
      isNamed: false,
      dockerName: '',
      context: project.directory,
      file: project.directory,
      variables: {},
      folders: new Map(rules.map(({ folder }, index) => [`rule${index}`, folder.path])),
      services: new Map(),
      secrets: [],
      contexts: [{ path: nativePath(project.directory), isIgnored: () => true }, ...rules.map(({ folder }) => folder)],
      options: {
        dockerfile: [`FROM ${image}`, ...lines].join('\n'),
        args: Object.fromEntries(rules.map(({ target }, index) => [`TARGET${index}`, target])),
        target: '',
        noCache: false,
        pull: false,
        imageContexts: {},
      },
    };
  });
}

/** Leaves out a rule whose path the service mounts, and refuses one whose files another mount would hide. */
function syncRulesOf(project: Project, app: App, service: string): readonly Field[] {
  const declared = child(project.model, 'services', service);
  const sources = itemsOf(child(declared, 'volumes')).map((mount) => textOf(child(mount, 'source')));
  return itemsOf(child(declared, 'develop', 'watch')).filter((rule) => {
    const path = textOf(child(rule, 'path'));
    const target = textOf(child(rule, 'target'));
    const isMounted = sources.some((source) => source.startsWith('/') && isWithin(source, path));
    if (!textOf(child(rule, 'action')).startsWith('sync') || target === '' || isMounted) return false;
    const hiding = app.spec.containers[service]?.mounts?.find((mount) => isWithin(mount.target, join(target, '.')));
    if (hiding === undefined) return true;
    const text = `files cannot be synced into the mount ${hiding.target}; mount ${basename(path)} at ${target} instead`;
    throw refusal([{ ...rule.at, text }], portablePath(process.cwd()));
  });
}

/** Returns the folder that holds a rule's saved files, and the source that copies them. Undefined if there are none. */
function deliveryOf(
  rule: Field,
  build: Build | undefined,
  { initial, built }: WatchSession,
): { readonly folder: ContextFolder; readonly source: string } | undefined {
  const watched = pathOfRule(rule, ignoredBy(build));
  const now = stampFiles([watched]);
  const isSingleFile = now.has(watched.path);
  const root = isSingleFile ? dirname(watched.path) : watched.path;
  const sendsAll = child(rule, 'initial_sync')?.value === true;
  const isInBuild = (path: string): boolean => build !== undefined && built.get(build.service)?.has(path) === true;
  const saved = [...now.keys()].filter((path) => (sendsAll || now.get(path) !== initial.get(path)) && !isInBuild(path));
  const exists = (path: string): boolean => existsSync(nativePath(path));
  const topmostMissing = (path: string): string => (exists(dirname(path)) ? path : topmostMissing(dirname(path)));
  const wasWatched = (path: string): boolean => isWithin(watched.path, path) && watched.skips?.(path, false) !== true;
  const gone = [...initial.keys()].filter((path) => !now.has(path) && wasWatched(path) && !exists(path));
  // A file that has taken a folder's place holds nothing to delete.
  const isInFolder = (path: string): boolean => !now.has(dirname(path));
  const removed = [...new Set(gone.map(topmostMissing))].filter(isInFolder).map((path) => relative(root, path));
  if (!exists(root) || saved.length + removed.length === 0) return undefined;
  const kept = new Set<string>(['']);
  for (const path of [...saved.map((each) => relative(root, each)), ...removed])
    for (let each = path; each !== '.'; each = dirname(each)) kept.add(each);
  return {
    folder: { path: nativePath(root), isIgnored: (path) => !kept.has(path), removed },
    source: isSingleFile ? '*' : '.',
  };
}
