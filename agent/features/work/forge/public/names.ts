/** Names that the feature's declaration and other features need without loading it. */
/** The skill that every node with a model server announces, whatever that server's state. */
export const STRIKER_SKILL = 'striker';
export const ENDPOINT_NAME = 'openai';
export const ENDPOINT_PORT = 7490;
export const STRIKERS_FILE = 'strikers.json';

export function serviceOf(striker: string): string {
  return `forge-${striker}`;
}
