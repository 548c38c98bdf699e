import { type Advice, advise, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  networkSettingsRefused: {
    code: 'RN-NETWORK-001',
    title: 'the network settings were refused',
    why: 'They are incomplete or invalid, or the node cannot apply them.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`${listing('node network')} shows the present settings.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  networkSettingsReverted: {
    code: 'RN-NETWORK-002',
    title: 'the node reverted the network settings',
    why: 'With them, it did not reach what it had reached before.',
    effect: 'That node has its earlier settings, and no further node was changed.',
    next: 'Correct the settings, and set them again.',
    retry: 'never',
    exit: EXIT.failed,
  },
});

export const refusal = (text: string, next?: Advice | string): Fault =>
  new Fault(errors.networkSettingsRefused, text, next === undefined ? {} : { next });
