/**
 * `robonet app up --from-docker`. It never changes Docker's data, and stops Docker's containers as late as possible.
 */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { collectSource, optionsOf, readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import {
  type CommandRequest,
  confirmEffects,
  requestOf,
  runDeployment,
} from '#agent/features/deploy/services/public/deploy.ts';
import { selfCommand } from '#agent/platform/host/self-command.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import {
  docker,
  dockerContainers,
  matchContainers,
  type Matched,
  outputOf,
  refused,
  volumesToCopy,
} from './docker-project.ts';
import { planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';

export async function moveIn(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const client = clientFor(invocation);
  const reading = readApp(optionsOf(invocation, context));
  const { name, source } = collectSource(reading, context);
  const app = reading.app as App;
  if (process.getuid?.() !== 0) throw refused("only root can read Docker's data", 'Run the command with `sudo -E`.');
  if (app.spec.mode === 'global')
    throw refused(`${name} has separate volumes on each node`, 'Use `robonet volume import`.');
  await requireUnused(client, name);
  const containers = matchContainers(app, source.project ?? name, await dockerContainers());
  const images = new Map(containers.map(({ image, Image }) => [image, Image]));
  const fromDocker = await volumesToCopy(app, containers);

  const steps = [
    ...images.keys().map((image) => `store the running image as ${image} for all apps of the mesh`),
    `stop ${name} in Docker`,
    ...fromDocker.map(({ container, target }) => `copy the volume at ${target} of ${container}`),
    ...app.seeds.values().map(({ path }) => `copy ${path}`),
    `deploy ${name}`,
  ];
  const run = async (): Promise<number> => {
    const connection = (['socket', 'context'] as const)
      .filter((option) => invocation.text(option) !== undefined)
      .map((option) => `--${option}=${invocation.text(option)}`);
    for (const [image, id] of images) {
      output.note(printable(`Copying the image ${image}.`));
      await outputOf([...selfCommand(), 'image', 'push', ...connection, id, image], 'Remove the cause, and try again.');
    }

    const requestFor = (files: typeof source): CommandRequest => ({
      name,
      reason: invocation.text('reason'),
      folder: files.directory,
      target: { kind: 'compose', source: { ...files, on: invocation.texts('on') }, fromDocker, namesLoopback: true },
    });
    // Docker may still hold a port that the app's name needs.
    const preview = await planDeployment(client, requestOf(requestFor(source)), context.signal).catch(
      (error: unknown) => (isFault(error, ERROR_CODE.ingressAddressUnusable) ? undefined : Promise.reject(error)),
    );
    if (preview !== undefined) await confirmEffects(preview, invocation, context);
    try {
      await stop(containers);
      // A program may write its files as it stops.
      const request = requestFor(collectSource(readApp(reading.options)).source);
      const confirmed = new Set(preview?.effects.map(({ text }) => text));
      return await runDeployment(request, invocation, context, { confirmed });
    } finally {
      output.note(await conclude(client, name, containers).catch(messageOf));
    }
  };
  return runLocalChange({ plan: { steps }, asks: 'always', run }, invocation, context);
}

/**
 * True if the mesh has a service with this name. The request has no abort signal, so that it also works after Ctrl-C.
 */
const isDeployed = async (client: AgentClient, name: string): Promise<boolean> =>
  (await client.call('services.list', {})).some((each) => each.name === name);

/** Throws if the mesh already has this app or volumes of it, because Docker's data may be older than the mesh's. */
export async function requireUnused(client: AgentClient, name: string): Promise<void> {
  if (await isDeployed(client, name))
    throw refused(`${name} is in the mesh already`, 'To update it, leave out --from-docker.');
  const { volumes } = await client.call('volumes.inventory', {});
  if (volumes.some(({ service }) => service === name))
    throw refused(
      `the mesh has volumes of ${name}`,
      `If Docker has the data that you want, run \`robonet volume remove ${name}\` first.`,
    );
}

async function stop(containers: readonly Matched[]): Promise<void> {
  for (const { Id, HostConfig } of containers.toReversed()) {
    // Docker would otherwise start the container again at the next boot.
    if (HostConfig.RestartPolicy.Name === 'always') await docker('update', '--restart=unless-stopped', Id);
    await docker('stop', Id);
  }
}

/**
 * Restarts Docker's containers if the app was not deployed, and returns a message for the user. They stay stopped if
 * the mesh does not respond, because the app must never run in both places at once.
 */
async function conclude(client: AgentClient, name: string, containers: readonly Matched[]): Promise<string> {
  if (await isDeployed(client, name).catch(() => true))
    return `Docker keeps its stopped containers and their data. To go back to them, run \`robonet app down ${name}\` and \`docker compose start\`. A copied image gets updates again after \`robonet image pull IMAGE\`.`;
  for (const { Id, State, HostConfig } of containers) {
    if (HostConfig.RestartPolicy.Name === 'always') await docker('update', '--restart=always', Id);
    // `restart` instead of `start`, because after Ctrl-C the container may still be stopping.
    if (State.Running) await docker('restart', Id);
  }
  return `${name} was not moved, and is in Docker as before. Remove any copied volumes with \`robonet volume remove ${name}\`.`;
}
