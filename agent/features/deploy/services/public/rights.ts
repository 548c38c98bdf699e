/** Words a command in a container for its approver. The container's node allows only a call with the same words. */
import type { Right } from '#core/errors/lacking-rights.ts';
import { quoteArgv } from '#core/terminal/quoting.ts';

export interface Execution {
  readonly name: string;
  readonly container?: string | undefined;
  readonly command: readonly string[];
  readonly oneOff?: boolean | undefined;
  readonly archive?: { readonly direction: 'out' | 'in'; readonly path: string } | undefined;
  readonly guest?: { readonly spec: { readonly image: string } } | undefined;
  readonly schedule?: string | undefined;
  readonly user?: string | undefined;
}

export function rightToExecute(execution: Execution): Right {
  const { container, command, oneOff, archive, guest, schedule, user } = execution;
  const parts = [
    command.length > 0 && `\`${quoteArgv(command)}\` with any input`,
    schedule !== undefined && `the scheduled command ${schedule}`,
    archive && `${archive.direction === 'in' ? 'write into' : 'read'} ${quoteArgv([archive.path])}`,
    guest && `with the image ${guest.spec.image}`,
    oneOff === true && 'in a temporary copy',
    container !== undefined && `in the container ${container}`,
    user !== undefined && `as ${quoteArgv([user])}`,
  ];
  return { action: actionOf(execution), detail: parts.filter(Boolean).join(', '), isComplete: true };
}

function actionOf({ name, command, archive, guest }: Execution): string {
  // The texts do not have a guest's definition, which can mount the app's volumes and secrets.
  if (guest !== undefined) return `run a container of its own choice with the data and passwords of ${name}`;
  if (archive === undefined || command.length > 0) return `run a command in the app ${name}`;
  return `copy files ${archive.direction === 'in' ? 'into' : 'out of'} the app ${name}`;
}
