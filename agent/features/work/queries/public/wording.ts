/** Normalises messages for comparison by replacing numbers, times and addresses with `#`. Pure. */

const VALUES = [
  /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/gi,
  /\b0x[0-9a-f]+\b/gi,
  // Hexadecimal strings with at least one decimal digit: addresses, identifiers and dates.
  /\b(?=[0-9a-f:.-]*\d)[0-9a-f]+(?:[:.-]+[0-9a-f]+)*\b/gi,
  /\d+/g,
  /\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b(?=[ ,]+(?:[A-Z][a-z]{2} +)?#)/g,
];

export function wordingOf(text: string): string {
  return VALUES.reduce((rest, value) => rest.replace(value, '#'), text).replace(/#(?:[\s:.,/+-]*#)+/g, '#');
}
