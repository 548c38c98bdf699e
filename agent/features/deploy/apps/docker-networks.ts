/** What a move from Docker means for the containers that stay on the project's networks. */
import type { AgentClient } from '#agent/api/client.ts';
import type { App } from '#agent/features/deploy/services/public/compose/translation/app.ts';
import { networkKey } from '#agent/features/deploy/services/public/networks.ts';
import { docker, type DockerContainer, type Matched, refused } from './docker-project.ts';

const networksOf = ({ NetworkSettings }: DockerContainer): readonly string[] =>
  Object.keys(NetworkSettings.Networks ?? {}).filter((name) => !['bridge', 'host', 'none'].includes(name));

export interface SharedNetworks {
  /** The project's networks that have other containers in Docker. */
  readonly networks: readonly string[];
  readonly warnings: readonly string[];
}

export function sharedWithDocker(
  name: string,
  own: readonly Matched[],
  all: readonly DockerContainer[],
): SharedNetworks {
  const others = all.filter(({ Id }) => !own.some((each) => each.Id === Id));
  const networks = [...new Set(own.flatMap(networksOf))].filter((network) =>
    others.some((each) => networksOf(each).includes(network)),
  );
  const warnings = networks.flatMap((network) => {
    const staying = others.filter((each) => each.State.Running && networksOf(each).includes(network));
    if (staying.length === 0) return [];
    const names = staying.map(({ Name }) => Name.slice(1)).join(', ');
    return `Docker still runs ${names} on the network ${network}. ${name} keeps reaching these containers by name over TCP, while it runs on this machine. They cannot reach ${name} by name until they move in too. If one of them calls ${name}, as a reverse proxy does, move its project first.`;
  });
  return { networks, warnings };
}

/** Throws for an external network that is internal in Docker, unless a file says so. The app would get a way out. */
export async function requireKnownInternal(client: AgentClient, app: App, own: readonly Matched[]): Promise<void> {
  const deployed = (await client.call('services.definitions', {})).map(({ spec }) => spec.containers ?? {});
  const declared = [app.spec.containers, ...deployed]
    .flatMap((containers) => Object.values(containers))
    .flatMap(({ internalNetworks = [] }) => internalNetworks.map(networkKey));
  for (const network of new Set(own.flatMap(networksOf))) {
    if (declared.includes(networkKey(network))) continue;
    if ((await docker('network', 'inspect', '--format={{.Internal}}', network)).trim() === 'true')
      throw refused(
        `Docker's network ${network} is internal, but the Compose file does not say so`,
        `In the file's \`networks\`, replace \`external: true\` with \`name: ${network}\` and \`internal: true\`, and run this command again.`,
      );
  }
}
