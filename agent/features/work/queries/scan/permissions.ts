/**
 * Finds files that other users can change although they control access, or can read although they hold secrets. Pure.
 */
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Evidence } from './evidence.ts';
import type { Finding } from './finding.ts';

const SECRET =
  /^\/etc\/g?shadow-?$|\/opasswd$|\/ssh_host_\w+_key$|\/\.ssh\/id_\w+$|\.nmconnection$|^\/var\/lib\/robonet$/;
const READ = 4;
const WRITE = 2;

/**
 * Returns a finding for each sensitive file with an unsafe owner or mode. A group's permissions count only if the group
 * has other members, which Debian's `shadow`, `crontab` and `staff` do not.
 */
export function permissionFindings(evidence: Evidence, agentUid: number): readonly Finding[] {
  const finding = 'permissions of';
  const users = evidence('passwd').map((line) => {
    const [name = '', , uid, gid, , home = ''] = line.split(':');
    return { name, uid: Number(uid), gid, home };
  });
  const members = new Map(evidence('group').map((line) => [line.split(':')[2], line.split(':')[3]?.split(',')]));
  const findings = evidence('mode').flatMap((line): readonly Finding[] => {
    const [, mode = '', uid, gid, path] = /^(\d+) (\d+) (\d+) \.?\/*(.*)/.exec(line) ?? [];
    if (path === undefined)
      return [{ finding, what: line.replace(/^find: /, ''), risk: 'medium', warning: 'it could not be checked' }];
    const what = `/${path}`;
    const own = users.filter(({ name, home }) => what.startsWith(`${home}/.ssh`) || what.endsWith(`/crontabs/${name}`));
    const trusted = new Set([0, agentUid, ...own.map((user) => user.uid)]);
    const inGroup = users.filter((user) => user.gid === gid || members.get(gid)?.includes(user.name) === true);
    const bits = Number.parseInt(mode, 8);
    const ofOthers = inGroup.every((user) => trusted.has(user.uid)) ? bits : bits | (bits >> 3);
    const warning = [
      !trusted.has(Number(uid)) &&
        `it belongs to ${users.find((user) => user.uid === Number(uid))?.name ?? 'no account'}`,
      (ofOthers & WRITE) !== 0 && `mode ${mode} lets other users change it`,
      (ofOthers & READ) !== 0 && SECRET.test(what) && `mode ${mode} lets other users read it`,
    ].find((text) => text !== false);
    return warning === undefined ? [] : [{ finding, what, risk: 'high', digest: line, warning }];
  });
  return findings.filter(({ what }) => !evidence('writable').includes(what.slice(1))).slice(0, LIMITS.filesMax);
}
