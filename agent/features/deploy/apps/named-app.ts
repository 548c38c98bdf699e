/** Finds an app by its name, for both commands and plans. */
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';

export const isApp = ({ spec }: ServiceView): boolean => spec.containers !== undefined;

/**
 * Returns the app with this name, or throws. An empty name means that the user gave none, and that the current folder
 * has no valid Compose file.
 */
export function appNamed(services: readonly ServiceView[], name: string): ServiceView {
  const apps = services.filter(isApp);
  const known = apps.length === 0 ? 'the mesh has no apps' : `the apps are ${apps.map(({ name }) => name).join(', ')}`;
  if (name === '')
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `name an app, or run this in the folder of its valid Compose file; ${known}`,
    );
  const app = apps.find((each) => each.name === name);
  if (app === undefined) throw new Fault(errors.appNotFound, printable(`no app is called ${name}; ${known}`));
  return app;
}
