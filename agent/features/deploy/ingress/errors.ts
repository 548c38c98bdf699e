import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  ingressAddressUnusable: {
    code: ERROR_CODE.ingressAddressUnusable,
    title: 'the name, port or address cannot be used',
    why: 'Another service, program or device has it, or no node can serve it.',
    ...NOTHING_CHANGED,
    ...advise`Choose another, or free it. ${inTerminal('`robonet name list` shows what the mesh uses.')}`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  nameNotFound: {
    code: 'RN-INGRESS-002',
    title: 'the name does not exist',
    why: 'No service is published under it, and it was not added.',
    ...NOTHING_CHANGED,
    ...inTerminal('Run `robonet name list`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  httpsNotReady: {
    code: 'RN-INGRESS-003',
    title: 'HTTPS does not work yet',
    why: 'The certificate authority or the DNS provider refused, port 443 is taken, or the names do not resolve.',
    effect: 'The settings are stored, and the mesh keeps trying.',
    ...advise`Remove the cause and repeat the command. ${inTerminal('`robonet https status` shows the state.')}`,
    retry: 'never',
    exit: EXIT.failed,
  },
});
