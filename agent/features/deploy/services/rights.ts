/** Declares what each method of the services feature touches, for the access policy. */
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Touches } from '#agent/platform/feature.ts';
import { isFromBackupRunner } from '#agent/platform/definitions/backup-runners.ts';
import { isMovingIn } from '#agent/platform/definitions/protected-services.ts';
import { describePrincipal } from '#agent/platform/contract/principal.ts';
import { type Execution, rightToExecute } from './public/rights.ts';
import { partsOfId } from './public/operations.ts';
import type { Parts } from './cluster/parts.ts';
import { privateFilesOf } from './records/stored-source.ts';

export function touchesOf({ platform, permissions, records }: Parts): Touches<'services'> {
  const app =
    (action: string) =>
    ({ name }: { readonly name: string }): readonly Touch[] => [permissions.touchOf(name, action)];
  const exec = (input: Execution): readonly Touch[] => {
    const { name } = input;
    const neighbours = permissions.protectedNeighbours(name, records.definitions.local.get(name)?.value.spec);
    const right = rightToExecute(input);
    return [
      permissions.touchOf(name, 'run commands in it'),
      ...neighbours.map((other) =>
        permissions.touchOf(other, `run commands in ${name}, which shares a network with it`),
      ),
    ].map((touch) => ({ ...touch, right }));
  };
  const restart = app('restart its containers');
  const drill = app('start a copy of it');
  /**
   * Whether the caller manages the app. The node that serves a manager plans the change, and needs the app's private
   * files for that.
   */
  const isPlanning = (name: string, { principal }: PolicyContext): boolean => permissions.isManagedBy(name, principal);
  return {
    'services.exec': exec,
    'services.exec-here': exec,
    'services.run-schedule': app('run its scheduled commands'),
    'services.run-schedule-here': app('run its scheduled commands'),
    'services.restart-container': restart,
    'services.restart-here': restart,
    'services.set-on-node': app('pin or stop it on a node'),
    'services.drill': drill,
    'services.drill-here': async (input, { from }) => ((await isFromBackupRunner(platform, from)) ? [] : drill(input)),
    'services.dismiss': app('dismiss the warning about its data'),
    'services.cancel': async ({ id }, { principal }) => {
      const operations = (await platform.use('operations')).list();
      const author = operations.find((each) => each.id === partsOfId(id).operation)?.author;
      if (author === undefined || author === describePrincipal(principal)) return [];
      const right = { action: `cancel a deployment that ${author} started`, detail: id };
      return [{ kind: 'admin', action: 'cancel it', reason: `${author} started this deployment`, right }];
    },
    'services.source': ({ name, withPrivate }, { principal }) =>
      withPrivate && principal.isManager === true
        ? [{ kind: 'admin', action: `read the private files of ${name}`, excludesManagers: true }]
        : [],
    'services.private-source': ({ name }, context) =>
      isPlanning(name, context) ? [] : [privateFilesOf(platform, name, context.principal)],
    'services.compare-files': (input, context) =>
      isPlanning(input.name, context) || isMovingIn(platform, input.name, context.principal)
        ? []
        : app('read its volumes')(input),
  };
}
