import { type Advice, advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  volumeNotFound: {
    code: ERROR_CODE.volumeNotFound,
    title: 'the volume or snapshot does not exist',
    why: 'No volume has this name, or no snapshot matches.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Run ${listing('volume list')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  volumeChangeRefused: {
    code: ERROR_CODE.volumeChangeRefused,
    title: 'the change to the volume was refused',
    why: 'It would lose data, allow two writers, or needs a node or a mechanism that is not available.',
    effect: 'The data is unchanged.',
    ...advise`Run ${listing('volume list')} and ${listing('status')}.`,
    retry: 'never',
    exit: EXIT.failed,
  },
  volumeFileDiffers: {
    code: ERROR_CODE.volumeFileDiffers,
    title: 'the file in the volume differs from its copy',
    why: 'The app has changed or replaced the file since it was copied, or still has it open.',
    effect: 'The file stays in the volume.',
    changedNothing: true,
    next: 'Copy the file again.',
    retry: 'never',
    exit: EXIT.failed,
  },
  volumeDataUnavailable: {
    code: ERROR_CODE.volumeDataUnavailable,
    title: 'the data of the volume is not available on its holder',
    why: 'Its disk is missing, full or damaged, or has older data than a standby.',
    effect: 'The service does not start there. The copies on other nodes are unchanged.',
    ...advise`Repair the disk. ${inTerminal('Or use another copy with `robonet volume move SERVICE --to NODE --accept-loss`.')}`,
    retry: 'never',
    exit: EXIT.failed,
  },
});

export const unavailable = (text: string, next: Advice | string): Fault =>
  new Fault(errors.volumeDataUnavailable, text, { next });
export const refused = (text: string, next?: Advice | string): Fault =>
  new Fault(errors.volumeChangeRefused, text, { next });
export const notFound = (text: string, next?: Advice | string): Fault =>
  new Fault(errors.volumeNotFound, text, { next });

/** The next step for volumes whose holder has left the mesh. */
export function nextForOrphaned(service: string): Advice {
  const restore = inTerminal(`To use a backup instead, run \`robonet backup restore ${service} --from TARGET\`.`);
  return advise`${listing('status')} names any copy that can take over. ${restore}`;
}
