import type { AgentClient } from '#agent/api/client.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { child, textOf } from '#agent/lib/compose/field.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { appName } from '#agent/features/deploy/services/public/compose/translation/app-name.ts';
import { appNamed, isApp } from './named-app.ts';

export async function listApps(client: AgentClient, { signal }: VerbContext): Promise<readonly ServiceView[]> {
  return (await client.call('services.list', {}, { signal })).filter(isApp);
}

/**
 * Returns the app name for `given`. If no name is given, returns the name from the current folder's Compose file, or an
 * empty string if there is no valid file.
 */
export function appNameOf(given: string | undefined, { env }: VerbContext): string {
  if (given !== undefined) return appName(given);
  const { project } = readApp({ workingDirectory: process.cwd(), files: [], environment: env });
  return appName(textOf(child(project?.model, 'name')));
}

export async function findApp(
  client: AgentClient,
  given: string | undefined,
  context: VerbContext,
): Promise<ServiceView> {
  return appNamed(await listApps(client, context), appNameOf(given, context));
}

export const containerNames = ({ spec }: ServiceView): readonly string[] => Object.keys(spec.containers ?? {});

export function checkContainer(app: ServiceView, name: string | undefined): void {
  if (name !== undefined && !containerNames(app).includes(name))
    throw new Fault(
      errors.appNotFound,
      printable(`${app.name} has no container ${name}; name one of ${containerNames(app).join(', ')}`),
    );
}

/** Warns before a command that may write to the app's volumes. Such a command is not held, so that it can help to debug. */
export function warnIfUpdating({ name, replicas }: ServiceView, { output }: VerbContext): void {
  if (replicas.some(({ isUpdating }) => isUpdating === true))
    output.complain(
      `${name} is being updated. This command may write to its volumes, so if the update fails, the app stops until you choose its data.`,
    );
}
