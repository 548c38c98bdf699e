/** The first letter and the last mark of a sentence. */

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export const withoutFullStop = (text: string): string => (text.endsWith('.') ? text.slice(0, -1) : text);
