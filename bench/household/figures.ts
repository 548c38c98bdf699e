import { renderTable } from '#core/terminal/table.ts';

export const PARTS = ['docker', 'one-node', 'three-nodes', 'faults', 'sqlite', 'cards', 'scale'] as const;

export interface Settings {
  readonly parts: readonly string[];
  readonly apps: number;
  /** The length of each measurement of running apps. */
  readonly seconds: number;
}

export type System = 'Docker' | 'one node' | 'three nodes' | 'three cards';

export interface Figure {
  readonly system: System;
  /** With its unit. */
  readonly what: string;
  readonly value: number;
}

export function figureTable(figures: readonly Figure[]): string {
  const systems = [...new Set(figures.map(({ system }) => system))];
  const rows = [...Map.groupBy(figures, ({ what }) => what)].map(([what, row]) => {
    const baseline = row.find(({ system }) => system === 'Docker')?.value ?? 0;
    const cellOf = (system: System): string => {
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
