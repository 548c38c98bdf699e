/**
 * The instructions that Buildah gets for one step. They use only syntax that Podman 4.3 knows, and quote every word, so
 * that Buildah neither expands a variable nor finds an option that the plan lacks. Pure.
 */
import { BuildRefusal } from '../dockerfile/refusal.ts';
import type { Run } from '../dockerfile/steps.ts';

export interface BuildahStep {
  /** The instructions after `FROM`. */
  readonly lines: readonly string[];
  /** The options of `podman build`. */
  readonly options: readonly string[];
}

function quoted(word: string): string {
  if (/[\n\r\0]/.test(word)) throw new BuildRefusal(`Podman cannot take a line break in ${JSON.stringify(word)}`);
  return `"${word.replaceAll(/["$\\]/g, '\\$&')}"`;
}

/** Buildah has no quoting for the value of an option. */
function plain(value: string): string {
  if (/^[\w./:@+~%^*()[\]{}#!?&;|-]+$/.test(value)) return value;
  throw new BuildRefusal(`Podman cannot take ${JSON.stringify(value)} in an option; use a name of letters and digits`);
}

/** Returns a `--mount` option. A field whose value is true has only its name. */
export function mountOption(fields: Readonly<Record<string, string | boolean>>): string {
  const words = Object.entries(fields).flatMap(([name, value]) => {
    if (typeof value === 'string') return `${name}=${plain(value)}`;
    return value ? name : [];
  });
  return `--mount=${words.join(',')}`;
}

export function runStep(
  { command, variables, user, directory, hasNetwork }: Run,
  mounts: readonly string[],
): BuildahStep {
  // Arguments stay out of the image, so no later step inherits them. Only PATH cannot be one, as Buildah sets it.
  const { PATH = '', ...others } = variables;
  return {
    lines: [
      ...Object.keys(others).map((name) => `ARG ${plain(name)}`),
      `ENV PATH=${quoted(PATH)}`,
      `WORKDIR ${quoted(directory)}`,
      `USER ${quoted(user || '0')}`,
      ['RUN', ...mounts, JSON.stringify(command)].join(' '),
      // The next step would otherwise create the folder again, if the command has removed it.
      'WORKDIR /',
      'USER 0',
    ],
    options: [
      '--layers=false',
      `--network=${hasNetwork ? 'private' : 'none'}`,
      ...Object.entries(others).map(([name, value]) => `--build-arg=${name}=${value}`),
    ],
  };
}

export interface Transfer {
  readonly keyword: 'ADD' | 'COPY';
  readonly options: Readonly<Record<string, string | undefined>>;
  readonly excludes?: readonly string[];
  readonly sources: readonly string[];
  readonly target: string;
}

/**
 * Returns a step for which Buildah's cache is used, so that a copy of the same files gives the same layer. That cache
 * compares only the copied files and the target as typed. The target therefore ends with a variable that expands to
 * nothing, and whose name is `key`: a hash of everything else.
 */
export function transferStep({ keyword, options, excludes = [], sources, target }: Transfer, key: string): BuildahStep {
  const given = [...Object.entries(options), ...excludes.map((pattern) => ['exclude', pattern] as const)];
  const flags = given.flatMap(([name, value]) => (value ? `--${name}=${plain(value)}` : []));
  // Buildah would take any target of several sources for a folder.
  const groups = target.endsWith('/') ? [sources] : sources.map((source) => [source]);
  const wordsOf = (group: readonly string[]): string =>
    JSON.stringify([...group.map(quoted), `${quoted(target)}\${_${key}}`]);
  return { lines: groups.map((group) => [keyword, ...flags, wordsOf(group)].join(' ')), options: ['--layers'] };
}
