/** Names that the feature's declaration and other features need without loading it. */
/** Announced by every node that has a model server, whatever its state. */
export const STRIKER_SKILL = 'striker';
export const ENDPOINT_NAME = 'openai';
export const ENDPOINT_PORT = 7490;
export const STRIKERS_FILE = 'strikers.json';

export function serviceOf(striker: string): string {
  return `forge-${striker}`;
}
