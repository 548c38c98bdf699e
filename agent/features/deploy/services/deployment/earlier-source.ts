import { isFault } from '#core/errors/fault.ts';
import type { AppSource } from '../public/source.ts';
import { loadSource } from '../records/stored-source.ts';
import type { Draft } from './draft.ts';

/** Returns the public part of the source that a deployment replaces. */
export async function earlierSourceOf({ parts, name }: Draft): Promise<AppSource | undefined> {
  const reference = parts.records.sourceOf(name);
  try {
    return reference && (await loadSource(parts.platform, reference.digest)).source;
  } catch (error) {
    // A lost source must not keep the owner from deploying another.
    if (isFault(error)) return undefined;
    throw error;
  }
}
