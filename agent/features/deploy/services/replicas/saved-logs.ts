/** Keeps the end of each service's log on disk, because Raspberry Pi OS keeps the journal in memory. */
import * as z from 'zod';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { OutputLine } from '#agent/platform/workloads/workloads.ts';
import { HOUR } from '#core/time/time.ts';
import type { NodeReport } from '../public/schemas.ts';
import type { Parts } from '../cluster/parts.ts';

const LINES_SAVED = 200;
/** The cursor of a saved line that the journal no longer has. The whole journal comes after such a line. */
const SAVED = 'saved';

const savedLine = z.object({
  at: z.number(),
  text: z.string(),
  cursor: z.string(),
  version: z.string().exactOptional(),
  container: z.string().exactOptional(),
});

export class SavedLogs {
  readonly #parts: Parts;
  /** When each service's replica first appeared in its present version, and when its log is saved next. */
  readonly #schedule = new Map<string, { readonly version: string; readonly since: number; readonly dueAt: number }>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns a service's last log lines: the saved lines that the journal has lost, then the journal's lines. */
  async read(name: string, lines: number, after?: string, container?: string): Promise<readonly OutputLine[]> {
    const { services } = this.#parts.platform.workloads;
    const present = await services.logs(name, lines, after === SAVED ? undefined : after, container);
    if (after !== undefined || present.length >= lines) return present;
    const cursors = new Set(present.map(({ cursor }) => cursor));
    const lost = this.#load(name)
      .filter((line) => !cursors.has(line.cursor) && (container === undefined || line.container === container))
      .map((line) => ({ ...line, cursor: SAVED }));
    return [...lost, ...present].slice(-lines);
  }

  /**
   * Saves a log when its replica starts or leaves, and less and less often in between, to limit wear on the SD card.
   */
  async round({ replicas }: NodeReport): Promise<void> {
    const now = this.#parts.platform.clock.mono();
    for (const { name, version } of replicas) {
      const known = this.#schedule.get(name);
      const { since, dueAt } = known?.version === version ? known : { since: now, dueAt: now };
      if (now < dueAt) continue;
      this.#schedule.set(name, { version, since, dueAt: now + Math.min(now - since, HOUR) });
      await this.#save(name);
    }
    for (const name of this.#schedule.keys()) {
      if (replicas.some((each) => each.name === name)) continue;
      if (this.#parts.records.definitions.local.get(name) === undefined) this.#fileOf(name).remove();
      else await this.#save(name);
      this.#schedule.delete(name);
    }
  }

  /** Saves all logs if the system is shutting down. Ignores failures, which must not delay the shutdown. */
  async close({ replicas }: NodeReport): Promise<void> {
    const names = new Set([...this.#schedule.keys(), ...replicas.map(({ name }) => name)]);
    if (names.size > 0 && (await this.#parts.platform.workloads.services.isSystemStopping().catch(() => true)))
      await Promise.allSettled([...names].map((name) => this.#save(name)));
  }

  async #save(name: string): Promise<void> {
    const { workloads, redactor } = this.#parts.platform;
    if (!workloads.services.hasSystemd()) return;
    const lines = await this.read(name, LINES_SAVED);
    const last = lines.at(-1)?.cursor ?? SAVED;
    if (last === SAVED || last === this.#load(name).at(-1)?.cursor) return;
    this.#fileOf(name).writeJson(lines.map((line) => ({ ...line, text: redactor.mask(line.text) })));
  }

  #load(name: string): readonly OutputLine[] {
    return this.#fileOf(name).readJson((json) => savedLine.array().parse(json)).value ?? [];
  }

  #fileOf(name: string): StateFile {
    return this.#parts.platform.state.file({ name: `log-${name}.json`, isCache: true });
  }
}
