/** Judges a listening socket by the process that holds it. Pure. */
import type { Evidence } from './evidence.ts';
import { GENERAL_PURPOSE } from './files.ts';
import type { Finding } from './finding.ts';

const MESH_UNIT = /\/robonet(?:-colonize|-(?:service|container|plugin)-[^/]+)?\.service(?:\/|$)/;
const SYSTEM_PROGRAM = /^\/(?:usr\/)?(?:s?bin|lib|libexec)\//;
/** Podman starts it outside the app's unit, and it listens only on the app's network. */
const CONTAINER_DNS = /^\/usr\/lib(?:exec)?\/podman\/aardvark-dns$/;
const ANCESTORS_MAX = 16;

export type SocketJudge = (inode: string) => Pick<Finding, 'risk' | 'warning' | 'digest'>;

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
  return (inode) => {
    const pids = (holders.get(inode) ?? []).map(pidIn);
    if (pids.some((pid) => isOfMesh(pid))) return { risk: 'none' };
    const program = programs.get(pids[0] ?? '') ?? '';
    if (CONTAINER_DNS.test(program)) return { risk: 'none' };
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
