/** QR codes for the terminal. */
import { renderUnicodeCompact } from 'uqr';

/** Blocks draw the light modules, as a dark terminal needs. Phone cameras also read the inverse. */
export function qrLines(text: string): string[] {
  return renderUnicodeCompact(text, { border: 3 }).split('\n');
}
