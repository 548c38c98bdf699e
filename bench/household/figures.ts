import { renderTable } from '#core/terminal/table.ts';

export const PARTS = ['docker', 'one-node', 'three-nodes', 'times', 'usage', 'sqlite', 'cards', 'scale'] as const;

export type System = 'Docker' | 'one node' | 'three nodes' | 'three cards';

/** What one lab measures. */
export interface Job {
  readonly measure: 'times' | 'usage' | 'scale';
  readonly system: System;
  /** The folder with another version's executables, to measure instead of this build. */
  readonly dist?: string;
}

export interface Settings extends Job {
  readonly parts: readonly string[];
  readonly apps: number;
  /** The length of each measurement of running apps. */
  readonly seconds: number;
  /**
   * A barrier for the `count` labs that run at once. Each adds an entry to `folder` when its apps run, and waits for
   * the other labs.
   */
  readonly barrier: { readonly folder: string; readonly count: number };
}

export interface Figure {
  /** The system that was measured, which is the figure's column heading. */
  readonly system: string;
  /** The quantity that was measured, with its unit. */
  readonly what: string;
  readonly value: number;
}

export function figureTable(figures: readonly Figure[]): string {
  const systems = [...new Set(figures.map(({ system }) => system))];
  const rows = [...Map.groupBy(figures, ({ what }) => what)].map(([what, row]) => {
    const baseline = row.find(({ system }) => system === 'Docker')?.value ?? 0;
    const cellOf = (system: string): string => {
      const value = row.find((each) => each.system === system)?.value;
      if (value === undefined) return '';
      const shown = value.toFixed(value < 10 ? 2 : 0);
      return system === 'Docker' || baseline === 0 ? shown : `${shown} (${(value / baseline).toFixed(2)} ×)`;
    };
    return [what, ...systems.map(cellOf)];
  });
  return renderTable(
    ['', ...systems].map((heading) => ({ heading })),
    rows,
  ).join('\n');
}
