/** What `status` reports after a recovery. The record outlasts a restart, and expires by running time. */
import { basename } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { type Millis, MINUTE } from '#core/time/time.ts';
import { NETWORK_LIMITS } from '../model/limits.ts';

const FILE = { name: 'recovery.json', isCache: true };

const KINDS = {
  recovered: {
    code: 'NETWORK_RECOVERED',
    shownMs: NETWORK_LIMITS.recoveryShownMs,
    next: 'No action is needed. If this happens often, check the router, the cable or the Wi-Fi signal.',
  },
  restored: {
    code: 'NETWORK_PROFILE_RESTORED',
    shownMs: NETWORK_LIMITS.restoreShownMs,
    next: 'No action is needed after a power cut. Otherwise its disk or SD card may be failing.',
  },
} as const;
type Kind = keyof typeof KINDS;

/** The latest report of each kind. `at` is the node's running time. */
const record = z.partialRecord(z.enum(['recovered', 'restored']), z.object({ at: z.number(), text: z.string() }));

type Host = Pick<Platform, 'state' | 'health' | 'clock' | 'log'>;

export class Reports {
  readonly #host: Host;
  readonly #record: z.infer<typeof record>;

  constructor(host: Host) {
    this.#host = host;
    const file = host.state.file(FILE);
    this.#record = (file.isInUse ? file.readJson((json) => record.parse(json)).value : undefined) ?? {};
  }

  recovered(outageMs: Millis, remedy: string): void {
    this.#add('recovered', `it had no network for ${formatDuration(outageMs)}, and got it back by ${remedy}`);
  }

  restored(paths: readonly string[]): void {
    const names = paths.map((path) => basename(path)).join(', ');
    this.#add(
      'restored',
      `its network settings (${names}) were empty or damaged, so it restored the last working ones`,
    );
  }

  /**
   * Raises or clears the problem of each report. Dates each report anew, because the clock of a node without a network
   * is often wrong until later.
   */
  show(): void {
    const { state, health, clock } = this.#host;
    for (const kind of Object.keys(this.#record) as Kind[]) {
      const { at = 0, text = '' } = this.#record[kind] ?? {};
      const { code, shownMs, next } = KINDS[kind];
      const ageMs = state.retention.elapsed() - at;
      const time = formatTimestamp(Math.round((clock.wall() - ageMs) / MINUTE) * MINUTE);
      if (ageMs >= shownMs) health.clear(kind);
      else health.raise(kind, { code, severity: 'notice', text: `${text} at ${time}`, next });
    }
  }

  #add(kind: Kind, text: string): void {
    const { state, log } = this.#host;
    log('notice', text);
    this.#record[kind] = { at: state.retention.elapsed(), text };
    this.show();
    state.retention.flush();
    state.file(FILE).writeJson(this.#record);
  }
}
