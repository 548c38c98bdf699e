/** Builds the remedies of problems and faults that call a method (docs/internals/health.md#remedies). */
import type { Remedy } from '#core/errors/remedy.ts';
import type { Api, InputOf } from '../contract/contract.ts';

export type { Remedy };

/**
 * Creates a remedy for the command `robonet WORDS`. By default it runs on any node, and needs the role `admin` unless
 * it only reads.
 */
export function remedy<Method extends keyof Api>(
  effect: Remedy['effect'],
  words: string,
  call: readonly [method: Method, input: InputOf<Api[Method]>] | null,
  options: Partial<Pick<Remedy, 'role' | 'node' | 'assumesOff' | 'page'>> = {},
): Remedy {
  return {
    command: `robonet ${words}`,
    method: call?.[0] ?? null,
    input: (call?.[1] ?? {}) as Remedy['input'],
    effect,
    role: effect === 'reads' ? 'viewer' : 'admin',
    node: null,
    assumesOff: [],
    ...options,
  };
}
