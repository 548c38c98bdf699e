/**
 * Terminal colours. A palette either adds colour or returns text unchanged. The caller decides which, so this module
 * never reads the environment.
 */

/** Functions that style terminal text, mostly named for what the text means rather than for a colour. */
export interface Palette {
  readonly coloured: boolean;
  bold(text: string): string;
  dim(text: string): string;
  good(text: string): string;
  warn(text: string): string;
  bad(text: string): string;
  accent(text: string): string;
}

/** Creates a palette that uses the standard ANSI colours, or that leaves text plain if `coloured` is false. */
export function createPalette(coloured: boolean): Palette {
  const paint =
    (open: number, close: number) =>
    (text: string): string =>
      coloured && text !== '' ? `\u001b[${String(open)}m${text}\u001b[${String(close)}m` : text;
  return {
    coloured,
    bold: paint(1, 22),
    dim: paint(2, 22),
    good: paint(32, 39),
    warn: paint(33, 39),
    bad: paint(31, 39),
    accent: paint(36, 39),
  };
}
