/** The state of mesh-wide HTTPS, and its problems. */
import { verifyRemedy } from '#agent/platform/health/common-remedies.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { TRUST_PATH } from './public/https.ts';
import { HTTPS_PORT } from './public/publication.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { Directory } from './directory.ts';
import type { Gateway } from './gateway.ts';
import { type HttpsView, type KeyKind, keyKind, orderOf, type RenewalRecord } from './https-records.ts';
import { INGRESS_LIMITS as LIMITS } from './limits.ts';
import { type MeshKeys, NOT_VERIFIED } from './mesh-keys.ts';
import { elapsedShare, OVERDUE_SHARE, URGENT_SHARE } from './renewal-policy.ts';

const LOCAL_RENEWAL = remedy('repairs', 'https local --renew', null, { role: 'admin-key' });

export function keysHeldBy(keys: MeshKeys, node = ''): readonly Dependant[] {
  return keyKind.options
    .filter((kind) => keys.holdersOf(kind).includes(node))
    .map((kind) => ({
      what: `the key of the ${kind} HTTPS certificate`,
      ends: false,
      next: kind === 'local' ? 'robonet https local --renew' : 'robonet https renew',
    }));
}

function domainRenewal({ domain: entry }: Directory): Remedy {
  const domain = entry && { ...entry.value, reissue: String(entry.revision) };
  return remedy('repairs', 'https renew', ['ingress.set-https', { domain }], { role: 'admin-key' });
}

export function viewHttps(platform: Platform, directory: Directory, gateway: Gateway): HttpsView {
  const { authority, domain } = directory;
  const { keys, networks } = gateway;
  const nodesWith = (kind: KeyKind): string[] =>
    directory.online().flatMap((each) => (each.keys.includes(kind) ? [networks.nameOf(each.node)] : []));
  const [address] = directory.addressesWith('local');
  const held = keys.get('domain');
  const records = currentRecords(directory, gateway);
  const onlineCount = keys.renewers().filter(({ node }) => directory.isOnline(node)).length;
  const waiting = records.length < Math.max(1, onlineCount) ? 'waiting for a renewing node' : null;
  const eligible = platform.members.online().filter(({ access }) => access?.rights.work === true && access.rights.host);
  const awake = eligible.filter(({ capabilities }) => capabilities?.sleeps !== true);
  return {
    local:
      authority === undefined
        ? null
        : {
            certificate: authority.toString(),
            fingerprint: authority.fingerprint256,
            link: address === undefined ? null : `http://${address}${TRUST_PATH}`,
            nodes: nodesWith('local'),
          },
    domain:
      domain === undefined
        ? null
        : {
            settings: domain.value,
            isIssued: held?.order === orderOf(domain.value),
            expiresAt: held?.certificate.validToDate.getTime() ?? null,
            renewers: keys.renewers().map(({ node }) => networks.nameOf(node)),
            step: records.find(({ step }) => step)?.step ?? waiting,
            failure: records.find(({ failure }) => failure)?.failure?.text ?? null,
            addresses: directory.addressesWith('domain'),
            recordFailure: records.find(({ recordFailure }) => recordFailure)?.recordFailure ?? null,
            nodes: nodesWith('domain'),
          },
    keyNodes: (awake.length > 0 ? awake : eligible)
      .sort((a, b) => Number(b.voter) - Number(a.voter))
      .slice(0, LIMITS.keyNodesMax)
      .map(({ name }) => name),
    problems: httpsProblems(platform, directory, gateway).map(({ text }) => text),
  };
}

export function httpsProblems({ clock, members }: Platform, directory: Directory, gateway: Gateway): Problem[] {
  if (!directory.hasHttps) return [];
  const { keys } = gateway;
  const problems = domainProblems(directory, gateway, clock.wall());
  const missing = [...keys.failures].find(([kind]) => keys.get(kind) === undefined)?.[1];
  // A service that has port 443 of this node is no failure: the owner has chosen that.
  const obstacle = gateway.listeners.failureOf(HTTPS_PORT, 'tcp') ?? missing;
  const node = members.self().name;
  const verify = verifyRemedy(node);
  if (obstacle !== undefined && directory.own !== undefined)
    problems.push({
      code: 'PROXY_LIMITED',
      severity: 'warning',
      subject: 'https',
      text: `it does not serve HTTPS: ${obstacle}`,
      ...(obstacle === NOT_VERIFIED
        ? advise`Run ${verify}.`
        : { next: 'Remove the cause, or turn the setting ingress.proxy off on that node.' }),
    });
  for (const kind of keyKind.options.filter((each) => keys.exposureOf(each) !== undefined))
    problems.push({
      code: 'CERTIFICATE_EXPOSED',
      severity: 'warning',
      scope: 'mesh',
      subject: kind,
      text: `${keys.exposureOf(kind) ?? ''} has the key of the ${kind} certificate`,
      ...advise`Run ${kind === 'local' ? LOCAL_RENEWAL : domainRenewal(directory)}.`,
    });
  const expiresAt = directory.authority?.validToDate.getTime() ?? Infinity;
  if (expiresAt - clock.wall() < LIMITS.authorityWarningMs)
    problems.push({
      code: 'CERTIFICATE_EXPIRING',
      severity: 'warning',
      scope: 'mesh',
      trustsClock: true,
      text: `the local certificate ${describeExpiry(expiresAt, clock.wall())}`,
      ...advise`Run ${LOCAL_RENEWAL}, and install the new one on each device.`,
    });
  return problems;
}

function domainProblems(directory: Directory, gateway: Gateway, now: number): Problem[] {
  if (directory.domain === undefined) return [];
  const { domain } = directory.domain.value;
  const certificate = gateway.keys.get('domain')?.certificate;
  const records = currentRecords(directory, gateway);
  const failure =
    gateway.keys.renewers().length === 0
      ? 'no member can read the DNS token'
      : records.find((each) => each.failure)?.failure?.text;
  const share = certificate === undefined ? 0 : elapsedShare(certificate, now);
  const shared = { severity: 'warning', scope: 'mesh', subject: domain } as const;
  const problems: Problem[] = [];
  if (failure !== undefined || share >= OVERDUE_SHARE) {
    const state = certificate && `${describeExpiry(certificate.validToDate.getTime(), now)} and was not renewed`;
    const cause = failure ?? records.find(({ step }) => step)?.step ?? 'no renewing node has provided a new one';
    problems.push({
      ...shared,
      code: 'RENEWAL_FAILING',
      severity: share >= URGENT_SHARE ? 'critical' : 'warning',
      trustsClock: failure === undefined,
      text: `the certificate of *.${domain} ${state ?? 'was not issued'}: ${cause}`,
      ...advise`It is tried again by itself. ${inTerminal(`For another token or other nodes, repeat \`robonet https domain ${domain}\`.`)}`,
    });
  }
  const recordFailure = records.find((each) => each.recordFailure)?.recordFailure;
  if (recordFailure !== undefined)
    problems.push({
      ...shared,
      code: 'DOMAIN_RECORD_FAILING',
      text: `the address record of *.${domain} was not updated: ${recordFailure}`,
      ...advise`Run ${remedy('reads', 'https status', ['ingress.https', {}])}, which shows the record that is needed.`,
    });
  return problems;
}

const describeExpiry = (at: number, now: number): string =>
  `${at < now ? 'expired' : 'expires'} ${formatRelative(at, now)}`;

/** Returns the renewal records of the online renewing nodes that refer to the present settings. */
function currentRecords(directory: Directory, { keys }: Gateway): RenewalRecord[] {
  return keys
    .renewers()
    .flatMap(({ node, record }) => (directory.isOnline(node) ? (record ?? []) : []))
    .filter(({ revision }) => revision === directory.domain?.revision);
}
