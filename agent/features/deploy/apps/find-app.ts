import { existsSync } from 'node:fs';
import type { AgentClient } from '#agent/api/client.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { FILE_NAMES, TEMPLATE_NAME } from '#agent/lib/compose/file-names.ts';
import { errors } from '#agent/features/deploy/services/public/compose/errors.ts';
import { appName } from '#agent/features/deploy/services/public/compose/translation/app-name.ts';
import { withReplicas } from '#agent/features/deploy/services/public/stopped-containers.ts';
import type { LocalProject } from './local-project.ts';
import { appNamed, isApp } from './named-app.ts';

/** A project's folder has one of these. `.env` can name other Compose files. */
const PROJECT_SIGNS = [...FILE_NAMES, TEMPLATE_NAME, '.env'];
const NO_PROJECT: LocalProject = { name: '', services: [] };

export async function listApps(client: AgentClient, { signal }: VerbContext): Promise<readonly ServiceView[]> {
  return (await client.call('services.list', {}, { signal })).filter(isApp);
}

/**
 * Returns the app name for `given`. If no name is given, returns the name from the current folder's Compose file, or an
 * empty string if there is no valid file.
 */
export async function appNameOf(given: string | undefined, context: VerbContext): Promise<string> {
  return given === undefined ? (await projectHere(context)).name : appName(given);
}

export async function findApp(
  client: AgentClient,
  given: string | undefined,
  context: VerbContext,
): Promise<ServiceView> {
  const apps = await listApps(client, context);
  const name = await appNameOf(given, context);
  if (given !== undefined && !apps.some((app) => app.name === name)) await refuseContainer(given, context);
  return appNamed(apps, name);
}

/** Throws if the name is a service of this folder's project, for a command that applies only to whole apps. */
async function refuseContainer(given: string, context: VerbContext): Promise<void> {
  const { name, services } = await projectHere(context);
  if (services.includes(given) && appName(given) !== name)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `${given} is a container, and this command applies to the whole of ${name}`,
      {
        next: `Leave out ${given}. \`robonet app stop ${given}\` stops only that container.`,
      },
    );
}

async function projectHere(context: VerbContext): Promise<LocalProject> {
  // Loading the Compose parser takes longer than the rest of most commands.
  const mayBeProject = context.env['COMPOSE_FILE'] !== undefined || PROJECT_SIGNS.some((name) => existsSync(name));
  if (!mayBeProject) return NO_PROJECT;
  return (await import('./local-project.ts')).readLocalProject(context);
}

export const containerNames = ({ spec }: ServiceView): readonly string[] => Object.keys(spec.containers ?? {});

interface Subject {
  readonly app: ServiceView;
  /** The arguments that follow the app's name, or all of them if it was left out. */
  readonly words: readonly string[];
}

/** Finds the app that a command's arguments mean. In a project's folder, they may leave out its name. */
export async function findSubject(
  client: AgentClient,
  given: readonly string[],
  context: VerbContext,
): Promise<Subject> {
  const apps = await listApps(client, context);
  const here = namesAppAndContainer(apps, given) ? NO_PROJECT : await projectHere(context);
  return subjectAmong(apps, given, here);
}

/** Such arguments mean the same in every folder. */
function namesAppAndContainer(apps: readonly ServiceView[], [first, second]: readonly string[]): boolean {
  if (first === undefined || second === undefined) return false;
  return apps.some((app) => app.name === appName(first) && containerNames(app).includes(second));
}

/** An app's name comes first, also if one of the app's own containers has the same name. */
export function subjectAmong(apps: readonly ServiceView[], given: readonly string[], here: LocalProject): Subject {
  const [first, ...words] = given;
  if (first === undefined) return { app: appNamed(apps, here.name), words };
  const named = apps.find(({ name }) => name === appName(first));
  const local = apps.find(({ name }) => name === here.name);
  const isContainer = here.services.includes(first) || (local !== undefined && containerNames(local).includes(first));
  if (named === undefined && isContainer) return { app: appNamed(apps, here.name), words: given };
  const isAmbiguous = isContainer && local !== undefined && named !== undefined && named !== local;
  if (isAmbiguous && !namesAppAndContainer(apps, given))
    throw new Fault(ERROR_CODE.invalidCommandLine, `${first} is both an app and a container of ${local.name}`, {
      next: `For the container, write \`${local.name} ${first}\`. For the app, run the command in another folder.`,
    });
  if (named === undefined && local !== undefined)
    throw new Fault(
      errors.appNotFound,
      printable(`no app is called ${first}, and ${local.name} has the containers ${containerNames(local).join(', ')}`),
      { next: 'Run `robonet app list`.' },
    );
  return { app: appNamed(apps, appName(first)), words };
}

/** Finds the app and the containers that a command's arguments name. */
export async function findContainers(
  client: AgentClient,
  { arguments: given }: Invocation,
  context: VerbContext,
): Promise<{ readonly app: ServiceView; readonly containers: string[] | undefined }> {
  const { app, words } = await findSubject(client, given, context);
  for (const word of words) checkContainer(app, word);
  return { app, containers: words.length === 0 ? undefined : withReplicas(app.spec, words) };
}

export function checkContainer(app: ServiceView, name: string | undefined): void {
  if (name !== undefined && !containerNames(app).includes(name))
    throw new Fault(
      errors.appNotFound,
      printable(`${app.name} has no container ${name}; name one of ${containerNames(app).join(', ')}`),
      { next: `See \`robonet app ps ${app.name}\`.` },
    );
}

/** Warns before a command that may write to the app's volumes. Such a command is not held, so that it can help to debug. */
export function warnIfUpdating({ name, replicas }: ServiceView, { output }: VerbContext): void {
  if (replicas.some(({ isUpdating }) => isUpdating === true))
    output.complain(
      `${name} is being updated. This command may write to its volumes, so if the update fails, the app stops until you choose its data.`,
    );
}
