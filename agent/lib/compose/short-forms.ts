/** The short forms of Compose values, expanded to the long ones. */
import { isIP } from 'node:net';
import { posix } from 'node:path';
import { type Field, FieldError, type Findings, type Json, textOf } from './field.ts';

const PORTS_MAX = 20_000;
const NANOSECONDS: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3_600e9,
  d: 86_400e9,
  w: 604_800e9,
};

/** Expands `[[ADDRESS:]HOST:]CONTAINER[/PROTOCOL]` to ports in the long form. Both ports may be ranges. */
export function expandPorts(field: Field): readonly Json[] {
  const invalid = (why: string): FieldError =>
    new FieldError(field.at, `${why}; write a port as 8080:80, 127.0.0.1:8080:80 or 53:53/udp`);
  const parts = textOf(field).split(':');
  const [targets = '', typed = ''] = (parts.pop() ?? '').split('/');
  const published = parts.pop() ?? '';
  const address = parts.join(':').replace(/^\[(.*)\]$/, '$1');
  const protocol = typed.toLowerCase() || 'tcp';
  if (address !== '' && isIP(address) === 0) throw invalid('the address is not valid');
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) throw invalid('the protocol is not known');
  const inner = portRange(targets);
  const outer = published === '' ? null : portRange(published);
  if (inner === undefined || outer === undefined) throw invalid('expected a port from 1 to 65535');
  if (outer !== null && inner.count > 1 && inner.count !== outer.count)
    throw invalid('the two ranges differ in length');
  if (inner.count > PORTS_MAX)
    throw new FieldError(field.at, `a range has at most ${String(PORTS_MAX)} ports; use network_mode: host`);
  const hostPort = (offset: number): string =>
    outer === null
      ? ''
      : outer.count === inner.count
        ? String(outer.first + offset)
        : `${String(outer.first)}-${String(outer.first + outer.count - 1)}`;
  return Array.from({ length: inner.count }, (_, offset) => ({
    host_ip: address,
    target: inner.first + offset,
    published: hostPort(offset),
    protocol,
  })).sort((a, b) => (String(a.target) < String(b.target) ? -1 : 1));
}

export function portRange(text: string): { readonly first: number; readonly count: number } | undefined {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  return Number(first) <= Number(last) && Number(last) <= 65_535
    ? { first: Number(first), count: Number(last) - Number(first) + 1 }
    : undefined;
}

/**
 * Expands `[SOURCE:]TARGET[:OPTIONS]` to a mount in the long form. A single letter before a colon is a Windows drive.
 */
export function expandMount(field: Field, findings: Findings): Json {
  const text = textOf(field);
  if (text.length > 0 && text.length <= 2) return { type: 'volume', target: text };
  const parts: string[] = [];
  for (const part of text.split(':'))
    parts.push(/^\p{L}$/u.test(parts.at(-1) ?? '') ? `${parts.pop() ?? ''}:${part}` : part);
  if (parts.includes('') || parts.length > 3)
    throw new FieldError(field.at, 'expected SOURCE:TARGET or SOURCE:TARGET:ro; is a variable empty?');
  const [source = '', target = '', options = 'rw'] = parts.length === 1 ? ['', ...parts] : parts;
  const isBind = /^(?:[./~]|\\\\|\p{L}:)/u.test(source);
  const mount: Record<string, Json> = {
    type: isBind ? 'bind' : 'volume',
    source,
    target,
    [isBind ? 'bind' : 'volume']: {},
  };
  const bind: Record<string, string> = {};
  for (const option of options.split(',')) {
    if (option === 'ro' || option === 'rw') mount['read_only'] = option === 'ro';
    else if (option === 'nocopy') mount['volume'] = { nocopy: true };
    else if (/^[zZ]$/.test(option)) bind['selinux'] = option;
    else if (/^r?(?:private|shared|slave)$/.test(option)) bind['propagation'] = option;
    else
      findings.warn(
        'unknownMountOption',
        field.at,
        `the mount option '${option}' has no effect, as in Docker on Linux; remove it`,
      );
  }
  return Object.keys(bind).length > 0 ? { ...mount, bind } : mount;
}

export function cleanPath(path: string): string {
  return posix.normalize(path).replace(/(?<=.)\/$/, '');
}

export function expandDevice(field: Field): Json {
  const [source = '', target = '', permissions = 'rwm', ...rest] = textOf(field).split(':');
  if (rest.length > 0)
    throw new FieldError(field.at, 'too many colons; write the device with the keys source and target');
  return { source, target: target || source, permissions };
}

/** Splits a command into words. No shell runs it, and Compose drops everything from an unquoted `;`, `&`, `|`, `<` or `>`. */
export function splitCommand(field: Field, findings: Findings): readonly string[] {
  const text = textOf(field);
  const invalid = (): FieldError =>
    new FieldError(field.at, 'a quotation mark or bracket is misplaced; write the command as a list of words');
  const words: string[] = [];
  let word: string | undefined;
  /** The character that ends the current quotation or substitution. */
  let closer = '';
  for (let index = 0; index < text.length; index++) {
    const character = text.charAt(index);
    if (character === '\\' && closer !== "'") {
      if (++index === text.length) throw invalid();
      word = (word ?? '') + ({ n: '\n', t: '\t' }[text.charAt(index)] ?? text.charAt(index));
    } else if (closer !== '') {
      if (character !== closer || '`)'.includes(closer)) word = (word ?? '') + character;
      if (character === closer) closer = '';
    } else if (' \t\r\n'.includes(character)) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else if (';&|<>'.includes(character)) {
      findings.warn(
        'commandWithoutShell',
        field.at,
        `the command ends at '${character}', as in Docker, because no shell runs it; write sh -c '…' to keep the rest`,
      );
      if (character === '>' && /^\d/.test(word ?? '')) word = undefined;
      break;
    } else {
      if (character === ')' || (character === '(' && word?.endsWith('$') !== true)) throw invalid();
      if ('"\'`('.includes(character)) closer = character === '(' ? ')' : character;
      word = (word ?? '') + ('"\''.includes(character) ? '' : character);
    }
  }
  if (closer !== '') throw invalid();
  return word === undefined ? words : [...words, word];
}

/** Parses a size such as `512m` to bytes, or returns undefined. Units are powers of 1024, however they are spelled. */
export function bytesOf(text: string): number | undefined {
  const [, amount, unit] = /^(-1|\d+\.?\d*|\.\d+) ?(?:([kmgtp])(?:i?b)?|b)?$/i.exec(text) ?? [];
  return amount === undefined
    ? undefined
    : Math.trunc(Number(amount) * 1024 ** (unit === undefined ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1));
}

export function nanosecondsOf(text: string): number | undefined {
  const parts = [...text.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|[smhdw])/gy)];
  if (text !== '0' && (text === '' || parts.map(([part]) => part).join('') !== text)) return undefined;
  return parts.reduce((sum, [, amount, unit = '']) => sum + Math.round(Number(amount) * (NANOSECONDS[unit] ?? 0)), 0);
}

/** Formats a duration as Go does, such as `1m30s`. */
export function durationText(nanoseconds: number): string {
  if (nanoseconds > 0 && nanoseconds < 1e9) {
    const unit = nanoseconds < 1e3 ? 'ns' : nanoseconds < 1e6 ? 'µs' : 'ms';
    return String(nanoseconds / (NANOSECONDS[unit] ?? 1)) + unit;
  }
  const minutes = Math.floor(nanoseconds / 60e9);
  return `${minutes >= 60 ? `${String(Math.floor(minutes / 60))}h` : ''}${minutes > 0 ? `${String(minutes % 60)}m` : ''}${String((nanoseconds % 60e9) / 1e9)}s`;
}
