/** Bad updates of real SQLite and PostgreSQL apps, on one node and on three, and a good one of the example. */
import { measuredInLab } from '#bench/in-lab.ts';
import { median } from '#bench/statistics.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';

export interface BadUpdate {
  readonly engine: string;
  readonly failure: string;
  /**
   * Whether the update was rolled back automatically: after the new version's migration, the old version served the old
   * schema again.
   */
  readonly isUndone: boolean;
  /**
   * The time from the new version's first exit until the next acknowledged write; null for other kinds of failure, or
   * without a rollback.
   */
  readonly downMs: number | null;
}

export interface MeshFigures {
  readonly nodes: number;
  readonly updates: readonly BadUpdate[];
  readonly acknowledged: number;
  readonly lost: number;
  readonly gets: { readonly count: number; readonly failed: number; readonly slowestMs: number } | null;
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/**
 * Runs the update benchmark. A round is eight bad updates: two for each database on each mesh. Each app's last update
 * includes a power cut.
 */
export async function run({ brief, rounds, nodes }: SuiteOptions): Promise<SuiteResult> {
  await debianImages();
  // The meshes run at the same time, because an update is mostly waiting.
  const figures = (await Promise.all(
    (nodes === undefined ? [1, 3] : [nodes]).map((count) =>
      measuredInLab('bench/updates/inside.ts', String(count), String(brief ? 2 : 2 * rounds)),
    ),
  )) as readonly MeshFigures[];
  const lines = figures.flatMap(({ nodes: count, updates, acknowledged, lost, gets }) => {
    const times = updates.flatMap(({ downMs }) => downMs ?? []);
    const rows = [
      `bad updates undone with no command | ${updates.filter(({ isUndone }) => isUndone).length} of ${updates.length}`,
      `acknowledged writes lost | ${lost} of ${acknowledged}`,
      `a new version exits, until the old one serves | ${seconds(median(times))} (at most ${seconds(Math.max(...times))})`,
      ...(gets === null
        ? []
        : [
            `failed GETs during a good update of the example | ${gets.failed} of ${gets.count} (slowest ${seconds(gets.slowestMs)})`,
          ]),
    ];
    return rows.map((row) => `| ${count} | ${row} |`);
  });
  return { figures, table: ['| Nodes | Measure | Result |', '|---|---|---|', ...lines].join('\n') };
}
