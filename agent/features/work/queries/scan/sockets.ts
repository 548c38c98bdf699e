/** Judges a listening socket by the process that holds it. Pure. */
import type { Evidence } from './evidence.ts';
import { GENERAL_PURPOSE } from './files.ts';
import type { Finding } from './finding.ts';

const MESH_UNIT = /\/robonet(?:-colonize|-(?:service|container|plugin)-[^/]+)?\.service(?:\/|$)/;
const SYSTEM_PROGRAM = /^\/(?:usr\/)?(?:s?bin|lib|libexec)\//;
/**
 * Matches Podman's DNS server, which is harmless: Podman starts it outside the app's unit, but it listens only on the
 * app's network.
 */
const CONTAINER_DNS = /^\/usr\/lib(?:exec)?\/podman\/aardvark-dns$/;
/**
 * Matches the usual ports of Docker's API. They are reported whichever process listens, because systemd or a proxy may
 * hold the socket.
 */
const ENGINE_PORT = /^tcp 237[56]$/;
const ENGINE = /\/(?:dockerd|podman|balenad)$/;
const OPEN_ENGINE = "a container engine's API gives its rights to all who reach it, unless it requires certificates";
const ANCESTORS_MAX = 16;

export type SocketJudge = (inode: string, port: string) => Pick<Finding, 'risk' | 'warning' | 'digest'>;

const pidIn = (line: string): string => /proc\/(\d+)/.exec(line)?.[1] ?? '';

export function socketJudge(evidence: Evidence, agentPid: number): SocketJudge {
  const holders = Map.groupBy(evidence('socket'), (line) => /\d+/.exec(line)?.[0]);
  const programs = new Map(
    evidence('executable').map((line) => [pidIn(line), line.replace(/^\S+ /, '').replace(/ \(deleted\)$/, '')]),
  );
  const parents = new Map(evidence('parent').map((line) => [pidIn(line), /\d+$/.exec(line)?.[0]]));
  const ofMesh = new Set([
    String(agentPid),
    ...evidence('cgroup')
      .filter((line) => MESH_UNIT.test(line))
      .map(pidIn),
  ]);
  const isOfMesh = (pid: string | undefined, depth = 0): boolean =>
    pid !== undefined && depth < ANCESTORS_MAX && (ofMesh.has(pid) || isOfMesh(parents.get(pid), depth + 1));
  return (inode, port) => {
    const pids = (holders.get(inode) ?? []).map(pidIn);
    const program = programs.get(pids[0] ?? '') ?? '';
    // A container engine also holds its containers' published ports, so only a port named in its options is its API.
    const isApi = ENGINE.test(program) && evidence('api').some((number) => port === `tcp ${number}`);
    if (isApi || ENGINE_PORT.test(port)) return { risk: 'high', digest: program, warning: OPEN_ENGINE };
    if (pids.some((pid) => isOfMesh(pid)) || CONTAINER_DNS.test(program)) return { risk: 'none' };
    // `robonet ui` runs outside the agent.
    if (program !== '' && program === programs.get(String(agentPid))) return { risk: 'none' };
    const isServer = program === '' || (SYSTEM_PROGRAM.test(program) && !GENERAL_PURPOSE.test(program));
    return {
      risk: 'medium',
      digest: program,
      warning: isServer ? undefined : `${program} listens, which is neither an app of the mesh nor a system server`,
    };
  };
}
