/**
 * Translates a source, and checks its sizes. The agent and `app config` both use this module, so they refuse the same
 * sources. Pure.
 */
import { hash } from 'node:crypto';
import { IMAGE_LIMITS } from '#agent/features/deploy/images/public/limits.ts';
import { SECRET_BYTES_MAX } from '#agent/lib/secrets/limits.ts';
import type { AppSource } from '#agent/features/deploy/services/public/source.ts';
import { sizeProblemOf } from '#agent/features/deploy/services/public/stored-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import { type FileProblem, formatProblems, type Position } from '#core/node/user-files/problem.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { errors } from './errors.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { Findings } from '#agent/lib/compose/field.ts';
import { loadProject, type Project } from '#agent/lib/compose/project.ts';
import { isWithin, SourceTree, tooLargeToCopy } from './source-tree.ts';
import { type App, appOf } from './translation/app.ts';
import { appName } from './translation/app-name.ts';
import type { PortsInUse } from './translation/publish.ts';

export interface Reading {
  readonly findings: Findings;
  /** The resolved Compose project. Undefined if the files are not valid. */
  readonly project: Project | undefined;
  /** The translated app. Undefined if the files cannot be deployed. */
  readonly app: App | undefined;
}

export function readSource(
  name: string,
  source: AppSource,
  volumes: readonly string[],
  ports?: PortsInUse,
  findings = new Findings(),
): Reading & { readonly tree: SourceTree } {
  const tree = new SourceTree(source);
  const options = {
    workingDirectory: tree.directory,
    files: source.composeFiles ?? [],
    environment: source.variables ?? {},
    name: appName(source.project ?? '') === name ? source.project : name,
    profiles: source.profiles ?? [],
    services: source.services ?? [],
    envFiles: source.envFiles ?? [],
  };
  const project = loadProject(tree, options, findings);
  const app = project && appOf(project, tree, findings, volumes, ports);
  if (project !== undefined && app !== undefined) findings.errors.push(...sizeProblems(app, source, project.model.at));
  return { tree, findings, project, app: findings.errors.length === 0 ? app : undefined };
}

/** Translates the source of a definition that exists already. */
export const readStoredSource = (
  name: string,
  source: AppSource,
  volumes: readonly string[],
): ReturnType<typeof readSource> => readSource(name, source, volumes, undefined, new Findings({ isStored: true }));

export const privateText = ({ privateValues }: App): string =>
  JSON.stringify(Object.fromEntries([...privateValues].sort(([a], [b]) => (a < b ? -1 : 1))));

const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

export function sizeProblems(app: App, source: AppSource, at: Position): FileProblem[] {
  // The digests are not known yet, but their size is.
  const pinned = Object.entries(app.spec.containers).map(([name, container]) => {
    const pin = { digest: `sha256:${hash('sha256', container.image)}`, architectures: ['arm64', 'x64'] };
    return [name, { ...container, pin }] as const;
  });
  const problem = sizeProblemOf({ ...app.spec, containers: Object.fromEntries(pinned) });
  const advice =
    'use fewer variables, also in each env_file, and move long scripts and configuration into mounted files';
  // The other checks compare each mount with each file, so they run only on a definition of a valid size.
  if (problem !== undefined) return [{ ...at, text: `${problem}; ${advice}` }];

  const tree = new SourceTree(source);
  const problems = app.uploads
    .filter(({ path }) => tree.isPartial(path) || jsonBytes(tree.bundle(path)) > IMAGE_LIMITS.bundleBytesMax)
    .map((upload) => ({ ...upload.at, text: tooLargeToCopy(upload.path) }));
  const add = (text: string): void => void problems.push({ ...at, text });

  if (Buffer.byteLength(privateText(app)) > SECRET_BYTES_MAX)
    add(
      `the values from .env, env_file and secrets exceed ${formatBytes(SECRET_BYTES_MAX)}; store the large ones with \`robonet secret set\`, and declare them with \`external: true\``,
    );
  const unmounted = Object.entries(source.files).filter(
    ([file]) => !app.uploads.some(({ path }) => isWithin(path, tree.absolute(file))),
  );
  if (
    jsonBytes({ ...source, files: unmounted }) > LIMITS.storedSourceBytesMax ||
    jsonBytes(source) > LIMITS.sourceBytesMax
  )
    add("the project's files are too large to store; put data into a volume with `robonet volume import`");
  return problems;
}

/** Returns the problems sorted by file and line, with paths relative to `directory`. */
export function locate(problems: readonly FileProblem[], directory: string): Required<FileProblem>[] {
  return problems
    .map(({ file = '', line, column, text }) => ({
      file: file.startsWith(`${directory}/`) ? file.slice(directory.length + 1) : file,
      line,
      column,
      text,
    }))
    .sort((a, b) => a.file.localeCompare(b.file) || a.line - b.line);
}

export function refusal(problems: readonly FileProblem[], directory: string): Fault {
  return new Fault(errors.invalidComposeFile, formatProblems('', locate(problems, directory)));
}
