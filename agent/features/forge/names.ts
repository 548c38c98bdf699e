/** Names that the feature's declaration and other features need without loading it. */
import { join } from 'node:path';

/** Announced by every node that has a model server, whatever its state. */
export const STRIKER_SKILL = 'striker';
export const ENDPOINT_NAME = 'openai';
export const ENDPOINT_PORT = 7490;

export function strikersFile(directory: string): string {
  return join(directory, 'strikers.json');
}

export function serviceOf(striker: string): string {
  return `forge-${striker}`;
}
