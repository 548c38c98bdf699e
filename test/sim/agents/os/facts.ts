/** The agent polls its hardware, which changes only between its runs. So each process reads each fact from the disk once, except those of pluggable devices and of apt. */
import fs from 'node:fs';
import { currentProcess, type Process } from './processes.ts';

export const FACTS_FOLDER = '/facts';
/** The agent reads one fact at a time. */
const DESCRIPTOR = -2;
const PLUGGABLE = /^\/facts\/(?:dev|sys\/bus\/usb|sys\/class\/tty|var\/lib\/apt)\b/;

const isFact = (path: unknown): boolean =>
  typeof path === 'string' && path.startsWith(FACTS_FOLDER) && !PLUGGABLE.test(path);

function remembered<Result>(call: (path: string) => Result): (path: string) => Result {
  const known = new WeakMap<Process, Map<string, { result?: Result; error?: unknown }>>();
  return (path) => {
    if (!known.has(currentProcess())) known.set(currentProcess(), new Map());
    const outcomes = known.get(currentProcess())!;
    try {
      if (!outcomes.has(path)) outcomes.set(path, { result: call(path) });
    } catch (error) {
      outcomes.set(path, { error });
    }
    const { result, error } = outcomes.get(path)!;
    if (error !== undefined) throw error;
    return result!;
  };
}

function divert(name: string, applies: (first: unknown) => boolean, replacement): void {
  const call = fs[name];
  fs[name] = (...input) => (applies(input[0]) ? replacement(...input) : call(...input));
}

export function installFacts(): void {
  const read = remembered((path) => fs.readFileSync(path));
  const isOpenFact = (descriptor: unknown): boolean => descriptor === DESCRIPTOR;
  let unread = Buffer.alloc(0);
  for (const name of ['existsSync', 'readdirSync', 'realpathSync']) divert(name, isFact, remembered(fs[name]));
  divert('openSync', isFact, (path: string) => {
    unread = read(path);
    return DESCRIPTOR;
  });
  divert('readSync', isOpenFact, (_descriptor, buffer: Buffer, offset: number) => {
    const count = unread.copy(buffer, offset);
    unread = unread.subarray(count);
    return count;
  });
  divert('closeSync', isOpenFact, () => undefined);
}
