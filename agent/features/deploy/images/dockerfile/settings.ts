/** The settings in an image's configuration, and the instructions that change only those. Pure. */
import * as z from 'zod';
import { nanosecondsOf } from '#agent/lib/compose/short-forms.ts';
import { type Instruction, optionsOf, pairOf, trailerOf } from './instructions.ts';
import { BuildRefusal } from './refusal.ts';
import { jsonWordsOf, wordsOf } from './words.ts';

const words = z.array(z.string()).readonly().nullish();
const names = z.record(z.string(), z.unknown()).nullish();
/** The fields that a build reads. It keeps all others as they are. */
export const imageSettings = z.looseObject({
  Env: words,
  User: z.string().nullish(),
  WorkingDir: z.string().nullish(),
  Shell: words,
  OnBuild: words,
  Labels: names,
  Volumes: names,
  ExposedPorts: names,
});
export type ImageSettings = z.infer<typeof imageSettings>;

export interface Wording {
  readonly escape: string;
  /** Expands a word with the variables that the stage has before the instruction. */
  readonly expand: (word: string) => string;
}

const PORTS = /^(?:.*:)?(\d{1,5})(?:-(\d{1,5}))?(?:\/(tcp|udp|sctp)?)?$/;
const PORT_MAX = 65_535;
const HEALTH_TIMES = {
  interval: 'Interval',
  timeout: 'Timeout',
  'start-period': 'StartPeriod',
  'start-interval': 'StartInterval',
};

export const shellOf = ({ Shell }: ImageSettings): readonly string[] => (Shell?.length ? Shell : ['/bin/sh', '-c']);
/** Returns the words of an instruction that takes a list, in JSON form or separated by white space. */
export const listOf = (rest: string): readonly string[] => jsonWordsOf(rest) ?? rest.split(/[\t\v\f\r ]+/);

/** Returns the names and values of an `ENV` or `LABEL`. */
export function pairsOf(
  { keyword, rest }: Instruction,
  { escape, expand }: Wording,
): readonly (readonly [string, string])[] {
  const all = wordsOf(rest, escape);
  const spaced = all[0]?.includes('=') === true ? null : /^(\S+)\s+(.*)$/s.exec(rest);
  const pairs = spaced === null ? all.map((word) => pairOf(word, undefined)) : [[spaced[1] ?? '', spaced[2]] as const];
  return pairs.map(([name, value]) => {
    if (name === '' || value === undefined)
      throw new BuildRefusal(`${keyword} takes NAME=VALUE; quote a value with spaces`);
    return [expand(name), expand(value)];
  });
}

/** Returns the settings that an instruction changes. */
export function settingsAfter(instruction: Instruction, before: ImageSettings, wording: Wording): ImageSettings {
  const { keyword, rest } = instruction;
  const { expand } = wording;
  if (keyword === 'HEALTHCHECK') return { Healthcheck: healthCheckOf(instruction) };
  optionsOf(instruction, []);
  const commandOf = (): readonly string[] => jsonWordsOf(rest) ?? [...shellOf(before), rest];
  const setOf = (keys: readonly string[]): object => Object.fromEntries(keys.map((key) => [key, {}]));
  if (keyword === 'CMD') return { Cmd: commandOf() };
  if (keyword === 'ENTRYPOINT') return { Entrypoint: commandOf() };
  if (keyword === 'USER') return { User: expand(rest) };
  if (keyword === 'STOPSIGNAL') return { StopSignal: expand(rest) };
  if (keyword === 'LABEL')
    return { Labels: { ...before.Labels, ...Object.fromEntries(pairsOf(instruction, wording)) } };
  if (keyword === 'VOLUME') return { Volumes: { ...before.Volumes, ...setOf(listOf(rest).map(expand)) } };
  if (keyword === 'EXPOSE') {
    const ranges = new Set(rest.split(/\s+/).flatMap((word) => expand(word).match(/\S+/g) ?? []));
    return { ExposedPorts: { ...before.ExposedPorts, ...setOf(portsOf(ranges)) } };
  }
  if (keyword === 'ONBUILD') return { OnBuild: [...(before.OnBuild ?? []), rest + trailerOf(instruction.heredocs)] };
  if (keyword !== 'SHELL') return {};
  const shell = jsonWordsOf(rest) ?? [];
  if (shell.length === 0) throw new BuildRefusal('SHELL takes a list in JSON form, such as ["/bin/bash", "-c"]');
  return { Shell: shell };
}

function portsOf(ranges: ReadonlySet<string>): readonly string[] {
  const ports: string[] = [];
  for (const range of ranges) {
    const [, first, last = first, protocol = 'tcp'] = PORTS.exec(range.toLowerCase()) ?? [];
    const isValid = Number(first) <= Number(last) && Number(last) <= PORT_MAX && ports.length <= PORT_MAX;
    if (!isValid) throw new BuildRefusal(`${range} is not a port or a range of ports, such as 80 or 5000-5010/udp`);
    for (let port = Number(first); port <= Number(last); port += 1) ports.push(`${port}/${protocol}`);
  }
  return ports;
}

function healthCheckOf(instruction: Instruction): object {
  const options = optionsOf(instruction, ['retries', ...Object.keys(HEALTH_TIMES)]);
  if (instruction.rest.toUpperCase() === 'NONE') return { Test: ['NONE'] };
  const [, command] = /^CMD\s+(.+)$/is.exec(instruction.rest) ?? [];
  if (command === undefined) throw new BuildRefusal('HEALTHCHECK takes NONE, or CMD and a command');
  const list = jsonWordsOf(command);
  const check: Record<string, unknown> = { Test: list === undefined ? ['CMD-SHELL', command] : ['CMD', ...list] };
  for (const [option, field] of Object.entries({ ...HEALTH_TIMES, retries: 'Retries' })) {
    const text = options.get(option)?.at(-1) ?? '0';
    const value = option === 'retries' ? Number(text) : nanosecondsOf(text);
    if (!Number.isSafeInteger(value)) throw new BuildRefusal(`${text} is not a valid value of --${option}`);
    if (value !== 0) check[field] = value;
  }
  return check;
}
