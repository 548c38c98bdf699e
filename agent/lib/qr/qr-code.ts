/** QR codes for the terminal. */
import { renderUnicodeCompact } from 'uqr';

/**
 * Renders text as the lines of a QR code. Block characters draw the light modules, as a dark terminal needs; phone
 * cameras also read the inverse.
 */
export function qrLines(text: string): string[] {
  return renderUnicodeCompact(text, { border: 3 }).split('\n');
}
