/**
 * Terminal colours. A palette either adds colour or returns text unchanged. The caller decides which, so this module
 * never reads the environment.
 */
import { styleText } from 'node:util';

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
    (style: Parameters<typeof styleText>[0]) =>
    (text: string): string =>
      coloured && text !== '' ? styleText(style, text, { validateStream: false }) : text;
  return {
    coloured,
    bold: paint('bold'),
    dim: paint('dim'),
    good: paint('green'),
    warn: paint('yellow'),
    bad: paint('red'),
    accent: paint('cyan'),
  };
}
