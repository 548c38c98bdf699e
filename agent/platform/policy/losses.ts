/** Checks whether a call's data losses were accepted. Pure. */
import type { LossRule } from '../contract/effects.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { printable } from '#core/terminal/table.ts';

type Input = Readonly<Record<string, unknown>>;

export function acceptsEveryLoss({ acceptedBy }: LossRule, input: Input): boolean {
  return acceptedBy !== undefined && (acceptedBy === 'call' || input[acceptedBy] === true);
}

/**
 * Returns the fault that refuses a call, or undefined if the input accepts each loss. The fault lists all losses, so
 * that a retry with their ids passes.
 */
export function lossRefusal(rule: LossRule, input: Input, losses: readonly DataLoss[]): Fault | undefined {
  const accepted = (input['acceptLosses'] ?? []) as readonly string[];
  const unaccepted = losses.filter(({ id }) => !accepted.includes(id));
  if (unaccepted.length === 0) return undefined;
  const texts = unaccepted.map(({ text }) => text).join('; ');
  return new Fault(
    rule.error ?? ERROR_CODE.wouldLoseData,
    printable(`this would lose data that may exist nowhere else: ${texts}`),
    {
      losses,
    },
  );
}
