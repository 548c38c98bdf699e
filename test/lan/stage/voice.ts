/** A user at a lab host who speaks, listens and presses the switch. */
import { setTimeout as delay } from 'node:timers/promises';
import { DEBOUNCE_MS } from '#agent/features/interfaces/voice/client/button.ts';
import { encodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { alsaConfiguration, Room } from '#test/kit/room.ts';
import { type Manner, silence, speak } from '#test/kit/speech.ts';
import type { RunningCommand } from '../lab/command.ts';
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

const VOICE = 'flite:rms';

/** A line that `voice ask`, `listen` or `switch` printed with `--json`. */
export interface Line {
  readonly state?: string;
  readonly item?: string | null;
  readonly transcript?: string | null;
  readonly answer?: string | null;
  readonly challenge?: readonly string[];
}

export async function ask(
  host: Host,
  text: string,
  options: readonly string[] = [],
  manner: Manner = {},
): Promise<Line & { readonly code: number | null }> {
  await host.writeFile('/tmp/in.wav', encodeWav(speak(text, { voice: VOICE, ...manner })));
  const { code, stdout } = await host.run(['robonet', 'voice', 'ask', '/tmp/in.wav', '--json', ...options]);
  return { code, ...(JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Line) };
}

/** The words without the half second before and after them. Synthesis blocks this process, and the room with it, for seconds on a busy machine. */
export function utterance(text: string, manner: Manner = {}): Int16Array {
  return speak(text, { voice: VOICE, snr: 60, ...manner }).subarray(8_000, -8_000);
}

export async function furnish(host: Host): Promise<Room> {
  await host.writeFile('/etc/asound.conf', alsaConfiguration('/srv'));
  return new Room(host.path('/srv'));
}

/** A running `voice listen` or `voice switch`. */
export class VoiceTerminal {
  readonly lines: (Line & { readonly at: number })[] = [];
  readonly #command: RunningCommand;
  readonly #room: Room | undefined;
  #next = 0;
  #pressedAt = -Infinity;

  constructor(command: RunningCommand, room?: Room) {
    this.#command = command;
    this.#room = room;
    command.child.stdout?.on('data', () => {
      for (const text of command.stdout().split('\n').slice(this.lines.length, -1)) {
        const line = JSON.parse(text) as Line;
        if (line.state === 'silent') room?.cutPlayback();
        this.lines.push({ ...line, at: performance.now() });
      }
    });
  }

  static async start(host: Host, words: readonly string[], room?: Room): Promise<VoiceTerminal> {
    // Unlike a sound card, the microphone's pipe keeps what an earlier command played.
    room?.cutPlayback();
    room?.takeUnread();
    const argv = ['robonet', 'voice', ...words, '--json'];
    const terminal = new VoiceTerminal(await host.start(argv, { keepInputOpen: true, timeoutMs: 600_000 }), room);
    await terminal.sees(words[0] === 'listen' ? 'silent' : 'paused');
    // The listener ignores the greeting's echo for a moment, counted in frames of the microphone.
    await room?.say(silence(1_000));
    return terminal;
  }

  /** Waits for the next line with this state, or with an answer or offered item that matches. */
  async sees(expected: string | RegExp): Promise<Line & { readonly at: number }> {
    const matches = ({ state, answer, item }: Line): boolean =>
      typeof expected === 'string' ? state === expected : expected.test(answer ?? item ?? '');
    const evidence = (): string => this.#command.stdout().slice(-3_000) + this.#command.stderr();
    const { value } = await waitFor(String(expected), { withinMs: 90_000, everyMs: 10, evidence }, () =>
      this.lines.slice(this.#next).find(matches),
    );
    this.#next = this.lines.indexOf(value) + 1;
    return value;
  }

  /** Returns the time at which the speech ended. Speech that must begin at a certain moment comes from `utterance`. */
  async say(speech: string | Int16Array, manner: Manner = {}, afterMs = 0): Promise<number> {
    if (afterMs > 0) await this.#room?.say(silence(afterMs));
    await this.#room?.say(typeof speech === 'string' ? utterance(speech, manner) : speech);
    return performance.now();
  }

  async press(): Promise<void> {
    await delay(Math.max(0, this.#pressedAt + DEBOUNCE_MS + 50 - performance.now()));
    this.#pressedAt = performance.now();
    this.#command.child.stdin?.write(' ');
  }

  /** Selects menu items in turn. */
  async select(...labels: readonly string[]): Promise<void> {
    for (const label of labels) {
      await this.sees(new RegExp(`^${label}$`));
      await this.press();
    }
  }

  async stop(): Promise<number | null> {
    this.#command.child.stdin?.write('\u0003');
    return (await this.#command.ended).code;
  }
}
