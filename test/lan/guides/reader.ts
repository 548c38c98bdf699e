/** A person who follows a guide: types each command at a terminal, confirms it, and asks the admin for approvals. */
import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { labPasswords } from '../lab/base-tree.ts';
import type { Host } from '../lab/host/host.ts';
import type { Lab } from '../lab/lab.ts';
import { keys, Terminal } from '../lab/terminal.ts';
import { waitFor } from '../lab/wait-for.ts';
import { READERS_NODE, USER } from './default-mesh.ts';

const COMMAND_MS = 300_000;
const SET_UP_MS = 120_000;
const POLL_MS = 100;
/** How long the screen may end in a question that the reader cannot answer, or in an approval that nobody will give. */
const STUCK_MS = 30_000;
const QUESTION = /(?:[:?\]] |◆[^◇]*└\s*)$/;
const INTERRUPTED = 130;
const TRANSCRIPTS = join(import.meta.dirname, '../../../dist/guides');
const REQUEST = /Waiting for approval[^\n]*?robonet approve ([0-9a-f]{8})/g;

/** `$1` in the keys is the question's first group. The first matching entry answers. */
const USUAL_ANSWERS: readonly Answer[] = [
  [/\[y\/N\] $/, 'y\r'],
  [/Type "([^"]+)" to continue.*: $/, '$1\r'],
  [/(?:◆ +.*password[^◇]*└[^◇]*|password.*: )$/i, `${labPasswords.pi}\r`],
  [/\(not shown\): $/, 'correct horse\r'],
  [/◆[^◇]*○ Yes \/ ● No[^◇]*└[^◇]*$/, 'y'],
  [/\(yes\/no\/\[fingerprint\]\)\? $/, 'yes\r'],
];

export interface Typed {
  readonly code: number | null;
  readonly output: string;
}

/** Where the guide's reader types: on the admin's laptop, which is not a node, or on a node without a key. */
export type Seat = 'laptop' | 'node';

export type Answer = readonly [question: RegExp, keys: string];

export interface Typing {
  /** The host on which the guide says to type it. */
  readonly on?: string;
  /** The command runs until Ctrl-C, which is pressed when this output appears, or after so many milliseconds. */
  readonly until?: RegExp | number;
  /** The questions of the command, besides the usual confirmations and passwords, with the keys that answer them. */
  readonly answers?: readonly Answer[];
}

export class Reader {
  readonly lab: Lab;
  readonly seat: Seat;
  /** Everything that the reader's commands have printed. */
  printed = '';
  /** Run when the guide ends, before its hosts are removed. */
  readonly cleanUp = new AsyncDisposableStack();
  readonly #transcript: string;
  readonly #startedAt = performance.now();

  constructor(lab: Lab, seat: Seat, guide: string) {
    this.lab = lab;
    this.seat = seat;
    this.#transcript = join(TRANSCRIPTS, `${guide}.${seat}.log`);
    mkdirSync(TRANSCRIPTS, { recursive: true });
    rmSync(this.#transcript, { force: true });
  }

  /** The host on which the reader types. */
  get computer(): Host {
    return this.host(this.seat === 'laptop' ? 'laptop' : READERS_NODE);
  }

  host(name: string): Host {
    const host = this.lab.hosts.find((each) => each.name === name);
    if (host === undefined) throw new Error(`no host ${name} on this LAN`);
    return host;
  }

  /** Adds to the transcript, with the seconds since the guide's machines were switched on. */
  note(text: string): void {
    appendFileSync(this.#transcript, `[${Math.round((performance.now() - this.#startedAt) / 1_000)} s] ${text}\n`);
  }

  /** The first group of the pattern's last match in what has been printed. */
  lastSeen(pattern: RegExp): string {
    const found = [...this.printed.matchAll(new RegExp(pattern, `${pattern.flags}g`))].at(-1)?.[1];
    if (found === undefined) throw new Error(`no earlier command printed ${pattern}`);
    return found;
  }

  async write(path: string, content: string | Uint8Array, host = this.computer): Promise<void> {
    const script = 'cd; mkdir -p "$0"; cat >"$1"; [ "$(head -c 2 "$1")" != "#!" ] || chmod +x "$1"';
    await host.check(['sh', '-ec', script, dirname(path), path], { user: USER, stdin: content });
  }

  /** Runs a script on the admin's laptop, without a terminal, and returns its output. */
  async admin(script: string, stdin: string | Uint8Array = ''): Promise<string> {
    const options = { user: USER, stdin, timeoutMs: COMMAND_MS };
    return (await this.host('laptop').check(['bash', '-ec', `cd; ${script}`], options)).trim();
  }

  async root(name: string, script: string): Promise<string> {
    return (await this.host(name).check(['bash', '-ec', script], { timeoutMs: COMMAND_MS })).trim();
  }

  /** Starts a script that lasts at most as long as the guide. */
  async background(script: string, host = this.computer): Promise<() => string> {
    const running = await host.start(['bash', '-c', `cd; ${script}`], { user: USER, timeoutMs: 10 * COMMAND_MS });
    return () => running.stdout() + running.stderr();
  }

  /** Types commands that must succeed, and returns the last one's output. */
  async run(...commands: readonly string[]): Promise<string> {
    let output = '';
    for (const command of commands) {
      const typed = await this.type(command);
      if (typed.code !== 0) throw new Error(`${command}: exit ${typed.code}\n${typed.output}`);
      output = typed.output;
    }
    return output.trim();
  }

  /** Waits until a script succeeds, on the admin's laptop or as root on another host. */
  async until(script: string, on?: string): Promise<string> {
    const look = () => (on === undefined ? this.admin(script) : this.root(on, script));
    return (await waitFor(script, { withinMs: SET_UP_MS, everyMs: 2_000 }, look)).value;
  }

  /** As in one shell, the folder, exported variables and functions last until the next command on that host. */
  async type(command: string, { on, until, answers = [] }: Typing = {}): Promise<Typed> {
    const host = on === undefined ? this.computer : this.host(on);
    const script = `set -o pipefail; trap : INT; cd; . ~/.shell 2>/dev/null
      ${command}
      code=$?; { export -p; declare -f; printf 'cd %q\\n' "$PWD"; } >~/.shell; exit $code`;
    this.note(`${host.name}$ ${command}`);
    const terminal = await Terminal.open(host, ['bash', '-c', script], { user: USER, timeoutMs: COMMAND_MS });
    try {
      const isInterrupted = await this.#attend(terminal, [...answers, ...USUAL_ANSWERS], until, host);
      const { code } = await terminal.ended();
      return { code: isInterrupted && code === INTERRUPTED ? 0 : code, output: terminal.text() };
    } finally {
      terminal.close();
      this.printed += terminal.text();
      appendFileSync(this.#transcript, `${terminal.text()}\n`);
    }
  }

  /** Answers until the command ends. Returns whether the reader pressed Ctrl-C. */
  async #attend(terminal: Terminal, answers: readonly Answer[], until: Typing['until'], host: Host): Promise<boolean> {
    const ended = terminal.ended().then(() => true);
    const approved = new Set<string>();
    const startedAt = performance.now();
    const hasSeenEnough = (screen: string): boolean =>
      typeof until === 'number' ? performance.now() - startedAt > until : until?.test(screen) === true;
    let answeredUpTo = 0;
    let isInterrupted = false;
    let lastChange = { length: 0, at: startedAt };
    while (!(await Promise.race([ended, sleep(POLL_MS, false)]))) {
      const screen = terminal.text();
      const unanswered = screen.slice(answeredUpTo);
      const answer = answers.find(([question]) => question.test(unanswered));
      if (answer !== undefined) {
        answeredUpTo = screen.length;
        terminal.type(answer[1].replace('$1', answer[0].exec(unanswered)?.[1] ?? ''));
      } else if (!isInterrupted && hasSeenEnough(screen)) {
        isInterrupted = true;
        terminal.type(keys.interrupt);
      }
      if (screen.length !== lastChange.length) lastChange = { length: screen.length, at: performance.now() };
      // The admin's own commands must not need anybody else.
      const isAdmins = host.name === 'laptop';
      const waitsForPerson = QUESTION.test(unanswered) || (isAdmins && unanswered.search(REQUEST) >= 0);
      if (waitsForPerson && performance.now() - lastChange.at > STUCK_MS) terminal.close();
      if (isAdmins) continue;
      for (const [, id] of screen.matchAll(REQUEST)) {
        if (approved.has(id!)) continue;
        approved.add(id!);
        // This fails if the voters have approved a routine request meanwhile. Otherwise the command's end shows it.
        const said = await this.admin(`robonet approve ${id} --yes 2>&1 || true`);
        this.note(`the admin approves ${id}: ${said}`);
      }
    }
    return isInterrupted;
  }
}
