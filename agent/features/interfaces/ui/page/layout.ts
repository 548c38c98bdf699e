/** Positions for the step graph and the mesh map. */
import type { Graph } from '#agent/platform/contract/panel.ts';

export interface Place {
  readonly column: number;
  readonly row: number;
}

/**
 * Returns the column and row of each step of a graph. A step goes one column right of the last step that it needs.
 * Unknown needs and cycles are ignored.
 */
export function layOutSteps(steps: Graph['steps']): ReadonlyMap<string, Place> {
  const byId = new Map(steps.map((step) => [step.id, step]));
  const columns = new Map<string, number>();
  const columnOf = (id: string): number => {
    const step = byId.get(id);
    if (step === undefined || columns.has(id)) return columns.get(id) ?? -1;
    columns.set(id, -1);
    const column = Math.max(-1, ...step.needs.map(columnOf)) + 1;
    columns.set(id, column);
    return column;
  };
  const heights: number[] = [];
  return new Map(
    [...byId.keys()].map((id) => {
      const column = columnOf(id);
      const row = heights[column] ?? 0;
      heights[column] = row + 1;
      return [id, { column, row }];
    }),
  );
}

const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));

/**
 * Returns the position of point `index` of `count` in the unit circle: on its edge (`ring`), or spread evenly over its
 * area (`disc`).
 */
export function pointOf(index: number, count: number, shape: 'ring' | 'disc'): readonly [number, number] {
  const angle =
    shape === 'disc'
      ? index * GOLDEN_ANGLE
      : 2 * Math.PI * ((index + (count === 2 ? 0 : 0.5)) / count) - (count <= 2 ? Math.PI : Math.PI / 2);
  const radius = shape === 'disc' ? Math.sqrt((index + 0.5) / count) : 1;
  return [radius * Math.cos(angle), radius * Math.sin(angle)];
}
