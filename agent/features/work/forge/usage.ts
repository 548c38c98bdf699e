/** Usage is recorded on the node where a request was made, and summed over the mesh on demand. */
import { MIGRATIONS } from './migrations.ts';
import type { DatabaseSync } from 'node:sqlite';
import type { Platform } from '#agent/platform/feature.ts';
import { DATABASE_NAME } from '#agent/platform/state/state.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { DAY } from '#core/time/time.ts';
import { contract, type UsageReport, type UsageRow } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';

const FIGURES = ['requests', 'promptTokens', 'completionTokens', 'joules'] as const;

export class Usage {
  readonly #platform: Platform;
  #database: Promise<DatabaseSync> | undefined;
  #pending: UsageRow[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Queues a usage row. Rows are written together within a few seconds, so that a busy node makes few writes. */
  record(row: UsageRow): void {
    this.#pending.push(row);
    this.#schedule();
  }

  async flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#pending.length === 0) return;
    const { health, signal } = this.#platform;
    await health.loop('recording model usage').run(async () => {
      const database = await this.#open();
      const sums = FIGURES.map((figure) => `${figure} = ${figure} + excluded.${figure}`).join(', ');
      const add = database.prepare(
        `INSERT INTO usage VALUES (:day, :user, :node, :${FIGURES.join(', :')}) ON CONFLICT DO UPDATE SET ${sums}`,
      );
      database
        .prepare('DELETE FROM usage WHERE day < ?')
        .run(Math.floor(this.#platform.state.retention.cutoff(LIMITS.usageMsMax) / DAY));
      for (this.#pending = sum(this.#pending); this.#pending.length > 0; this.#pending.shift())
        add.run({ ...this.#pending[0], day: this.#today() });
    });
    if (this.#pending.length > 0 && !signal.aborted) this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= systemClock.after(LIMITS.probeMs, () => void this.flush()).unref();
  }

  async local(days: number): Promise<UsageRow[]> {
    const database = this.#platform.state.file({ name: DATABASE_NAME }).isInUse ? await this.#open() : undefined;
    const saved =
      database
        ?.prepare(`SELECT user, node, ${FIGURES.join(', ')} FROM usage WHERE day > ?`)
        .all(this.#today() - days) ?? [];
    return sum([...(saved as UsageRow[]), ...this.#pending]);
  }

  async meshWide(days: number): Promise<UsageReport> {
    const { members, rpc } = this.#platform;
    const unreachable: string[] = [];
    const parts = members.list().map(async ({ aid, name, self, liveness }) => {
      try {
        if (self || liveness === 'up')
          return await rpc.call(aid, 'forge.used', { days }, { timeoutMs: LIMITS.silenceMsMax });
      } catch (error) {
        if (!isFault(error)) throw error;
      }
      unreachable.push(name);
      return [];
    });
    return { rows: sum((await Promise.all(parts)).flat()), unreachable };
  }

  /** The tokens that a user has left today; Infinity without a limit. Throws if there are none. */
  async allowance(user: string): Promise<number> {
    const limits = new Map(Object.entries(this.#platform.config.read(contract.settings).daily_tokens));
    const limit = limits.get(user) ?? limits.get('default');
    if (limit === undefined) return Infinity;
    const rows = (await this.meshWide(1)).rows.filter((row) => row.user === user);
    const used = rows.reduce((total, row) => total + row.promptTokens + row.completionTokens, 0);
    if (used >= limit)
      throw new Fault(errors.tokenLimitReached, `${user} has used ${String(used)} of ${String(limit)} tokens today`);
    return limit - used;
  }

  #today(): number {
    return Math.floor(this.#platform.clock.now().wall / DAY);
  }

  #open(): Promise<DatabaseSync> {
    this.#database ??= this.#platform.state
      .database({ migrations: MIGRATIONS, salvages: true })
      .catch((error: unknown) => {
        this.#database = undefined;
        throw error;
      });
    return this.#database;
  }
}

function sum(rows: readonly UsageRow[]): UsageRow[] {
  const totals = new Map<string, UsageRow>();
  for (const row of rows) {
    const total = totals.get(`${row.user} ${row.node}`);
    if (total === undefined) totals.set(`${row.user} ${row.node}`, { ...row });
    else for (const figure of FIGURES) total[figure] += row[figure];
  }
  return [...totals].sort(([a], [b]) => a.localeCompare(b)).map(([, row]) => row);
}
