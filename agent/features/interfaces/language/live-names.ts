/** Loads the names of services, workflows and the like, without starting a feature that the mesh does not use. */
import { once } from 'node:events';
import { STRIKER_SKILL } from '#agent/features/work/forge/public/names.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { NameType } from '#agent/platform/contract/vocabulary.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Names } from './frame-words.ts';
import type { Lexicon } from './lexicon.ts';
import { SENTENCE_LIMITS as LIMITS } from './limits.ts';

const UNUSED = new Error('the feature is not in use');

interface Known extends Pick<Lexicon, 'skills'> {
  /** The status that was read for this sentence, which is not requested again. */
  readonly status?: StatusAnswer | undefined;
}

export type Unavailable = Set<NameType>;

/**
 * Loads the names of each type. Leaves out a type that the caller may not read, and a type that cannot be read now; the
 * latter is added to `unavailable`.
 */
export async function loadNames(
  types: readonly NameType[],
  api: ApiCaller,
  { skills, status }: Known,
  unavailable: Unavailable = new Set(),
): Promise<Names> {
  if (types.length === 0) return new Map();
  const signal = AbortSignal.timeout(LIMITS.namesMsMax);
  // A handler inside the agent may ignore the signal.
  const timedOut = once(signal, 'abort').then(() => undefined);
  const lister = listerOf(api, { skills, status }, signal);
  const entries = types.map(async (type): Promise<readonly (readonly [NameType, readonly string[]])[]> => {
    try {
      const names = await Promise.race([type.list(lister), timedOut]);
      if (names === undefined) unavailable.add(type);
      return names === undefined ? [] : [[type, names]];
    } catch (error) {
      if (error === UNUSED) return [[type, []]];
      const isTemporary = isFault(error) && (error.exit === EXIT.unavailable || error.exit === EXIT.tryAgain);
      if (isTemporary || signal.aborted) unavailable.add(type);
      if (isFault(error) || signal.aborted) return [];
      throw error;
    }
  });
  return new Map((await Promise.all(entries)).flat());
}

/**
 * Returns an API caller that makes each distinct call only once, and throws `UNUSED` instead of calling a feature that
 * the mesh does not use.
 */
function listerOf(api: ApiCaller, { skills, status }: Known, signal: AbortSignal): ApiCaller {
  const calls = new Map<string, Promise<unknown>>();
  let inUse: Promise<readonly string[] | undefined> | undefined;
  const callIfUsed = async (method: string, input: unknown): Promise<unknown> => {
    if (method === 'status' && status !== undefined) return status;
    inUse ??= featuresInUse(api, signal);
    const used = await inUse;
    const [feature = ''] = method.split('.');
    // Only the nodes that serve models run that feature.
    if (used?.includes(feature) === false && !(feature === 'forge' && skills.includes(STRIKER_SKILL))) throw UNUSED;
    return (api.call as (method: string, input: unknown, options: unknown) => Promise<unknown>)(method, input, {
      signal,
    });
  };
  const call = (method: string, input: unknown): Promise<unknown> => {
    const key = JSON.stringify([method, input]);
    const result = calls.get(key) ?? callIfUsed(method, input);
    calls.set(key, result);
    return result;
  };
  return { call: call as ApiCaller['call'], stream: (method, input) => api.stream(method, input, { signal }) };
}

/**
 * Returns the names of the features that the mesh uses, or undefined if the call fails.
 */
async function featuresInUse(api: ApiCaller, signal: AbortSignal): Promise<readonly string[] | undefined> {
  try {
    return await api.call('status.features', {}, { signal });
  } catch (error) {
    if (isFault(error)) return undefined;
    throw error;
  }
}
