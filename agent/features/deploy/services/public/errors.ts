import { type Advice, advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  serviceNotFound: {
    code: ERROR_CODE.serviceNotFound,
    title: 'the service does not exist',
    why: 'No service has this name, or it was stopped.',
    ...NOTHING_CHANGED,
    ...advise`Run ${listing('service list')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  serviceDefinitionRefused: {
    code: ERROR_CODE.serviceDefinitionRefused,
    title: 'the service definition was refused',
    why: 'It is invalid, exceeds a limit, or conflicts with an existing service.',
    ...NOTHING_CHANGED,
    ...inTerminal('See `robonet service run --help`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  serviceUnhealthy: {
    code: ERROR_CODE.serviceUnhealthy,
    title: 'the service is not healthy',
    why: 'A replica cannot start, has exited, or fails its health check.',
    effect:
      'The definition is stored and the node keeps trying. An update does not continue to other replicas, and one that keeps failing gives way to the last healthy version.',
    ...inTerminal('Read `robonet service logs NAME`, then use `robonet service update` or `robonet service stop`.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  serviceProtected: {
    code: ERROR_CODE.serviceProtected,
    title: 'the service is protected',
    why: "It has had a grant, a secret or an admin's volume, so stopping it needs an admin's key or an approval.",
    ...NOTHING_CHANGED,
    ...inTerminal('Run `robonet service stop NAME`, which requests the approval.'),
    retry: 'never',
    exit: EXIT.notPermitted,
  },
});

export const refused = (text: string, next?: Advice | string): Fault =>
  new Fault(errors.serviceDefinitionRefused, text, { next });
