/** Declares what each method of the services feature touches, for the access policy. */
import type { PolicyContext, Touch } from '#agent/platform/contract/effects.ts';
import type { Touches } from '#agent/platform/feature.ts';
import { isFromBackupRunner } from '#agent/platform/definitions/backup-runners.ts';
import { isMovingIn } from '#agent/platform/definitions/protected-services.ts';
import { rightToRead } from '#agent/features/deploy/volumes/public/rights.ts';
import { describePrincipal, type Principal } from '#agent/platform/contract/principal.ts';
import { type Execution, rightToExecute } from './public/rights.ts';
import { partsOfId } from './public/operations.ts';
import type { Parts } from './cluster/parts.ts';
import { fileTouches, hasSupplied, knownVersions, mayReadSource } from './cluster/value-access.ts';
import { holdsForeignValues } from './cluster/volume-access.ts';
import { bundlesIn } from './public/containers.ts';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { privateFilesOf } from './records/stored-source.ts';

const foreignValuesOf = (name: string): string =>
  `${name} has variables, arguments or files that somebody else deployed`;

/** Returns the right that the principal needs to read the app's volumes, beyond that to a protected app. */
export function volumeTouches(parts: Parts, name: string, by: Principal): readonly Touch[] {
  const touch: Touch = {
    kind: 'admin',
    action: 'read its volumes',
    reason: foreignValuesOf(name),
    right: rightToRead(name),
  };
  return parts.platform.policy.allows(by, touch) || !holdsForeignValues(parts, name, by) ? [] : [touch];
}

const enterWithValues = (name: string): Touch => ({
  kind: 'admin',
  action: 'run commands in it',
  reason: foreignValuesOf(name),
});

export function touchesOf(parts: Parts): Touches<'services'> {
  const { platform, permissions, records } = parts;
  const app =
    (action: string) =>
    ({ name }: { readonly name: string }): readonly Touch[] => [permissions.touchOf(name, action)];
  const exec = (
    input: Execution & { readonly guest?: { readonly spec: ContainerSpec } | undefined },
    { principal }: PolicyContext,
  ): readonly Touch[] => {
    const { name, guest } = input;
    const spec = records.definitions.local.get(name)?.value.spec;
    const neighbours = permissions.protectedNeighbours(name, spec);
    const hasForeignValues = spec !== undefined && holdsForeignValues(parts, name, principal);
    const right = rightToExecute(input);
    return [
      permissions.touchOf(name, 'run commands in it'),
      ...neighbours.map((other) =>
        permissions.touchOf(other, `run commands in ${name}, which shares a network with it`),
      ),
      ...(hasForeignValues ? [enterWithValues(name)] : []),
      ...fileTouches(parts, principal, guest === undefined ? [] : bundlesIn(guest.spec)),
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
    'services.source': ({ name, version, withPrivate }, { principal }) => {
      if (!withPrivate) return [];
      if (principal.isManager === true)
        return [{ kind: 'admin', action: `read the private files of ${name}`, excludesManagers: true }];
      const isFree = records.sourceOf(name, version) === undefined || mayReadSource(parts, name, principal, version);
      return isFree ? [] : [privateFilesOf(platform, name, principal)];
    },
    'services.lend-keys': async ({ name }, context) => {
      const { node, witnesses = [] } = permissions.delegations.activeOf(name) ?? {};
      const isUpdater = [node, ...witnesses].includes(context.from);
      const [spec] = knownVersions(parts, name);
      const isAllowed =
        isUpdater ||
        parts.encryption.isReader(name, context.from) ||
        (spec !== undefined && hasSupplied(parts, name, context.principal, spec)) ||
        isPlanning(name, context) ||
        (await isFromBackupRunner(platform, context.from));
      return isAllowed ? [] : [privateFilesOf(platform, name, context.principal)];
    },
    'services.private-source': ({ name }, context) =>
      isPlanning(name, context) ? [] : [privateFilesOf(platform, name, context.principal)],
    'services.compare-files': (input, context) =>
      isPlanning(input.name, context) || isMovingIn(platform, input.name, context.principal)
        ? []
        : app('read its volumes')(input),
  };
}
