/** Bar charts of block characters. */

const BLOCKS = ' ▁▂▃▄▅▆▇█';
export const NO_DATA = '·';

/**
 * Draws a bar chart as `height` lines of text, top line first, scaled from 0 to `top`. Every value except null has a
 * visible bar.
 */
export function drawBars(values: readonly (number | null)[], top: number, height: number): readonly string[] {
  const levels = values.map((value) =>
    value === null ? null : Math.max(1, Math.round((value / (top || 1)) * height * 8)),
  );
  return Array.from({ length: height }, (_, line) => {
    const below = (height - 1 - line) * 8;
    return levels
      .map((level) =>
        level === null ? (below === 0 ? NO_DATA : ' ') : BLOCKS[Math.min(8, Math.max(0, level - below))],
      )
      .join('');
  });
}
