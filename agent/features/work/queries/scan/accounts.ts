/** Who can log in or become root. Pure. */
import { hash } from 'node:crypto';
import { withoutCardSecrets } from '#provisioner/watch/card-secret.ts';
import type { Evidence } from './evidence.ts';
import type { Finding } from './finding.ts';

const NO_LOGIN = /\/(?:nologin|false|sync|shutdown|halt)$/;
const ROOT_GROUPS = /^(?:root|sudo|wheel|admin|docker|lxd|disk|shadow|robonet.*)$/;
/** Matches the system accounts to which packages give a login shell. */
const WITH_SHELL = /^(?:root|postgres|git|rpi-first-boot-wizard)$/;
const USER_ID_MIN = 1_000;

export function accountFindings(evidence: Evidence): readonly Finding[] {
  return [...accounts(evidence), ...groups(evidence), ...keys(evidence), ...sudoRules(evidence)];
}

function accounts(evidence: Evidence): readonly Finding[] {
  const shadow = new Map(evidence('shadow').map((line) => [line.split(':')[0], line.split(':')[1]]));
  return evidence('passwd').flatMap((line): readonly Finding[] => {
    const [name = '', field = '', id, , , , shell = ''] = line.split(':');
    if (NO_LOGIN.test(shell) && Number(id) !== 0) return [];
    const password = field === 'x' ? (shadow.get(name) ?? '*') : field;
    return [
      {
        finding: 'account',
        what: name,
        risk: 'high',
        digest: `${id ?? ''} ${shell}`,
        warning: accountWarning(name, Number(id)),
      },
      {
        finding: 'password of',
        what: name,
        risk: password === '' || name === 'root' ? 'high' : 'medium',
        digest: hash('sha256', password),
        isLocal: true,
        warning: password === '' ? 'it is empty' : undefined,
      },
    ];
  });
}

function accountWarning(name: string, id: number): string | undefined {
  if (id === 0 && name !== 'root') return "it has root's user ID";
  const isSystem = id < USER_ID_MIN || name === 'nobody';
  return isSystem && !WITH_SHELL.test(name) ? 'a system account with a login shell' : undefined;
}

function groups(evidence: Evidence): readonly Finding[] {
  return evidence('group').flatMap((line) => {
    const [group = '', , , members = ''] = line.split(':');
    const names = ROOT_GROUPS.test(group) ? members.split(',').filter(Boolean) : [];
    return names.map((name): Finding => ({ finding: 'group member', what: `${name} in ${group}`, risk: 'high' }));
  });
}

/** Returns a finding for each authorized SSH key, named by the start of the fingerprint that `ssh-keygen -l` prints. */
function keys(evidence: Evidence): readonly Finding[] {
  return evidence('key').flatMap((line): readonly Finding[] => {
    const [, path, key, comment = ''] =
      /^([^:]+):(?!\s*#).*?(?:ssh|ecdsa|sk)-\S+\s+(\S+)\s*(.{0,40})/.exec(withoutCardSecrets(line)) ?? [];
    if (path === undefined || key === undefined) return [];
    const fingerprint = hash('sha256', Buffer.from(key, 'base64'), 'base64').slice(0, 16);
    const what = `SHA256:${fingerprint}${comment === '' ? '' : ` (${comment})`} in /${path}`;
    return [{ finding: 'SSH key', what, risk: 'high', digest: hash('sha256', line) }];
  });
}

function sudoRules(evidence: Evidence): readonly Finding[] {
  return evidence('sudo')
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((rule) => !/^(?:#(?!include|\d)|$)/.test(rule))
    .map((rule) => ({
      finding: 'sudo rule',
      what: rule,
      risk: 'high',
      isLocal: /^(?:Defaults|[#@]include)/.test(rule),
      warning: /^(?:ALL|nobody|www-data|daemon) .*\bALL$|^Defaults !authenticate/.test(rule)
        ? 'it opens root to all users or to a service'
        : undefined,
    }));
}
