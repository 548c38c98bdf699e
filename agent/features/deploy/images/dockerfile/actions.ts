/** The actions that `RUN`, `COPY` and `ADD` ask for. Pure. */
import { posix } from 'node:path';
import { hasWildcards } from '../public/path-patterns.ts';
import { bodyOf, type Instruction, isHeredocMark, optionsOf, pairOf, trailerOf } from './instructions.ts';
import { BuildRefusal } from './refusal.ts';
import { type ImageSettings, listOf, shellOf, type Wording } from './settings.ts';
import { type Action, type Copy, type Files, MAIN_CONTEXT, type Mount, type Permissions, type Run } from './steps.ts';
import { jsonWordsOf, type Variables } from './words.ts';

/** What an instruction sees of its stage. */
export interface Scope extends Wording {
  readonly settings: ImageSettings;
  readonly variables: Variables;
  readonly expandDocument: (text: string) => string;
  /** Returns the files of the stage, context or image that `--from` names. */
  readonly filesOf: (name: string) => Files;
  readonly hasSecret: (id: string) => boolean;
}

/** Where BuildKit puts a here-document that starts with `#!`. */
const SCRIPT_FOLDER = '/dev/pipes';
/** Holds a script for each secret that a command takes as a variable. Podman would write a variable to the disk. */
const VARIABLES_FOLDER = '/dev/variables';
const SET_VARIABLES = ['/bin/sh', '-c', `for each in ${VARIABLES_FOLDER}/*; do . "$each"; done; exec "$@"`, 'sh'];
const URL_START = /^https?:\/\//;
const GIT_SOURCE = /^(?:git@|git:\/\/|ssh:\/\/|https?:\/\/[^#]*\.git(?:#|$))/;
const MOUNT_KEYS = new Map([
  ...'type from source target id env sharing required mode uid gid size ro rw'
    .split(' ')
    .map((key) => [key, key] as const),
  ...Object.entries({ src: 'source', dst: 'target', destination: 'target', readonly: 'ro', readwrite: 'rw' }),
]);

export const pathIn = ({ WorkingDir }: ImageSettings, path: string): string =>
  posix.resolve('/', WorkingDir ?? '', path);

function flagOf(name: string, text: string): boolean {
  if (!/^(?:[01tf]|true|false)$/i.test(text)) throw new BuildRefusal(`${name} must be true or false`);
  return /^[1t]/i.test(text);
}

function modeOf(text: string): number {
  if (!/^0*[0-7]{1,4}$/.test(text)) throw new BuildRefusal(`the mode ${text} must be an octal number, such as 755`);
  return Number.parseInt(text, 8);
}

export function runOf(instruction: Instruction, scope: Scope): Run {
  const { rest, heredocs } = instruction;
  const { settings } = scope;
  const harmless = new Set(['network=default', 'network=none', 'security=sandbox']);
  for (const [name, value] of instruction.options)
    if (['network', 'security', 'device'].includes(name) && !harmless.has(`${name}=${value}`))
      throw new BuildRefusal(`RUN --${name}=${value} asks for more than a container's rights`);
  const options = optionsOf(instruction, ['mount', 'network', 'security']);
  const mounts = (options.get('mount') ?? []).flatMap((mount) => mountOf(mount, scope));
  let script = rest + trailerOf(heredocs);
  const [heredoc] = heredocs;
  const isOnlyHeredoc = heredoc !== undefined && isHeredocMark(rest) && !/\s/.test(rest);
  if (isOnlyHeredoc) script = bodyOf(heredoc);
  if (isOnlyHeredoc && heredoc.content.startsWith('#!')) {
    const document = { name: posix.basename(heredoc.name), text: script };
    mounts.push({ kind: 'script', target: SCRIPT_FOLDER, isWritable: false, document });
    script = `${SCRIPT_FOLDER}/${document.name}`;
  }
  const command = jsonWordsOf(rest) ?? [...shellOf(settings), script];
  const hasSecretVariables = mounts.some((mount) => mount.kind === 'secret' && mount.variable !== '');
  return {
    kind: 'run',
    command: hasSecretVariables ? [...SET_VARIABLES, ...command] : command,
    variables: Object.fromEntries(scope.variables),
    user: settings.User ?? '',
    directory: pathIn(settings, '.'),
    hasNetwork: options.get('network')?.includes('none') !== true,
    mounts,
  };
}

/** Returns no mount for an optional secret or SSH agent that the build does not have. */
function mountOf(text: string, scope: Scope): Mount | readonly Mount[] {
  const fields = new Map<string, string>();
  for (const field of text.match(/"[^"]*"|[^,]+/g) ?? []) {
    const [typed, value] = pairOf(field.replace(/^"(.*)"$/s, '$1'), 'true');
    const key = MOUNT_KEYS.get(typed.toLowerCase());
    if (key === undefined) throw new BuildRefusal(`--mount has no field ${typed}`);
    fields.set(key, key === 'from' ? value : scope.expand(value));
  }
  const field = (key: string): string => fields.get(key) ?? '';
  const flag = (key: string): boolean | undefined => (fields.has(key) ? flagOf(key, field(key)) : undefined);
  const permissionsOf = (mode: string): Permissions => {
    if (!/^\d*$/.test(field('uid') + field('gid'))) throw new BuildRefusal('uid and gid must be numbers');
    return { uid: Number(field('uid')), gid: Number(field('gid')), mode: modeOf(field('mode') || mode) };
  };
  const type = field('type').toLowerCase() || 'bind';
  if (type === 'ssh') {
    if (flag('required') === true) throw new BuildRefusal('a build has no SSH agent; pass a key under `build.secrets`');
    return [];
  }
  if (type === 'secret') {
    const id = field('source') || field('id') || posix.basename(field('target'));
    if (!scope.hasSecret(id)) {
      if (flag('required') === true)
        throw new BuildRefusal(`the secret ${id} is missing; list it under \`build.secrets\``);
      return [];
    }
    const variable = field('env');
    if (!/^(?:[A-Za-z_]\w*)?$/.test(variable)) throw new BuildRefusal(`${variable} is not the name of a variable`);
    const target = pathIn(scope.settings, field('target') || `/run/secrets/${posix.basename(id)}`);
    const file = { kind: 'secret', id, variable: '', target, isWritable: false, ...permissionsOf('400') } as const;
    const script = { ...file, variable, target: `${VARIABLES_FOLDER}/${variable}`, mode: 0o444 };
    if (variable === '') return file;
    return field('target') === '' ? script : [file, script];
  }
  const target = pathIn(scope.settings, field('target'));
  if (target === '/') throw new BuildRefusal('--mount cannot cover /; give it another target, or set a WORKDIR');
  const isWritable = flag('rw') ?? !(flag('ro') ?? type === 'bind');
  if (type === 'tmpfs') return { kind: 'empty', target, isWritable };
  if (type === 'cache' && field('from') === '')
    return {
      kind: 'cache',
      id: field('id') || posix.join(field('target'), '.'),
      target,
      isWritable,
      ...permissionsOf('755'),
    };
  if (type !== 'cache' && type !== 'bind') throw new BuildRefusal(`--mount has no type ${type}`);
  // A cache that starts from a stage is as in its first build each time.
  const from = field('from') === '' ? MAIN_CONTEXT : scope.filesOf(field('from'));
  return { kind: 'bind', from, source: posix.resolve('/', field('source')), target, isWritable };
}

/** Returns the actions of a `COPY` or `ADD`. */
export function copiesOf(instruction: Instruction, scope: Scope): readonly Action[] {
  const { keyword, heredocs } = instruction;
  const unpacks = keyword === 'ADD';
  // `--link` only lets BuildKit reuse a layer on another base.
  const common = ['chown', 'chmod', 'link', 'exclude'];
  const options = optionsOf(instruction, [
    ...common,
    ...(unpacks ? ['checksum', 'keep-git-dir'] : ['from', 'parents']),
  ]);
  const option = (name: string): string => scope.expand(options.get(name)?.at(-1) ?? '');
  const words = listOf(instruction.rest);
  if (words.length < 2) throw new BuildRefusal(`${keyword} needs a source and a destination`);
  const typedTarget = scope.expand(words.at(-1) ?? '');
  const isFolder = /(?:^|\/)\.{0,2}$/.test(typedTarget);
  const destination = {
    target: posix.join(pathIn(scope.settings, typedTarget), isFolder ? '/' : ''),
    owner: option('chown'),
    mode: option('chmod') === '' ? undefined : modeOf(option('chmod')),
  };
  const fromName = options.get('from')?.at(-1) ?? '';
  const copy: Omit<Copy, 'sources'> = {
    kind: 'copy',
    ...destination,
    from: fromName === '' ? MAIN_CONTEXT : scope.filesOf(fromName),
    unpacks,
    keepsParents: flagOf('--parents', option('parents') || 'false'),
    excludes: options.get('exclude') ?? [],
  };
  const typedSources = words.slice(0, -1).filter((word) => heredocs.length === 0 || !isHeredocMark(word));
  const sources = typedSources.map(scope.expand);
  const isFiltered =
    copy.excludes.length > 0 && (sources.some(hasWildcards) || copy.excludes.some((each) => each.startsWith('!')));
  if (copy.from.kind !== 'context' && (copy.keepsParents || isFiltered))
    throw new BuildRefusal('a copy from a stage or image cannot have --parents, or --exclude beside a wildcard or !');
  const actionOf = (source: string): Action => {
    if (GIT_SOURCE.test(source)) throw new BuildRefusal('a Git repository cannot be a source; use RUN git clone');
    if (!URL_START.test(source)) return { ...copy, sources: [source] };
    if (!unpacks) throw new BuildRefusal('COPY takes no URL; use ADD');
    return { kind: 'download', ...destination, url: source, checksum: option('checksum') };
  };
  const actions = sources.map(actionOf);
  const areAllPaths = actions.length > 0 && actions.every(({ kind }) => kind === 'copy');
  if (option('checksum') !== '' && (areAllPaths || actions.length !== 1))
    throw new BuildRefusal('--checksum works only with a single URL');
  const documents = heredocs.map((heredoc) => ({
    name: posix.basename(heredoc.name),
    text: heredoc.expands ? scope.expandDocument(bodyOf(heredoc)) : bodyOf(heredoc),
  }));
  const writes: readonly Action[] = documents.length > 0 ? [{ kind: 'write', ...destination, documents }] : [];
  return [...(areAllPaths ? [{ ...copy, sources }] : actions), ...writes];
}
