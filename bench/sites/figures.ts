/** The parts of the suite, and their results. */
export const PARTS = ['idle', 'layer', 'outages', 'fleet'] as const;

export interface Settings {
  readonly parts: readonly string[];
  /** The number of apps that run at the main site. */
  readonly apps: number;
  readonly idleSeconds: number;
  readonly layerBytes: number;
}

export type Figures = Record<string, number>;

export function figureTable(figures: Figures): string {
  const rows = Object.entries(figures).map(([what, value]) => `| ${what} | ${Number(value.toFixed(3))} |`);
  return ['| Measure | Result |', '|---|---|', ...rows].join('\n');
}
