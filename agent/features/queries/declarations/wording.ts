/** What makes two messages the same: their words. Numbers, times, addresses and the like all become `#`. Pure. */

const VALUES = [
  /\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b/gi,
  /\b0x[0-9a-f]+\b/gi,
  // Whatever is made of hexadecimal digits and has a real digit in it: addresses, identifiers, dates.
  /\b(?=[0-9a-f:.-]*\d)[0-9a-f]+(?:[:.-]+[0-9a-f]+)*\b/gi,
  /\d+/g,
  /\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b(?=[ ,]+(?:[A-Z][a-z]{2} +)?#)/g,
];

export function wordingOf(text: string): string {
  return VALUES.reduce((rest, value) => rest.replace(value, '#'), text).replace(/#(?:[\s:.,/+-]*#)+/g, '#');
}
