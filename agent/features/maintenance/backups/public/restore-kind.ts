/** A restore as an operation: what an admin's one signature allows. */
import { definitionKey } from '#agent/features/deploy/services/public/restored-writes.ts';
import { serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { ALL_APPS, appLock, type Call, type OperationKind } from '#agent/platform/contract/operation.ts';
import { HOUR } from '#core/time/time.ts';
import { remoteNodeKey } from '#mesh/admission/remote.ts';
import { type RestoreOrder, restoreOrder, type RestoreRequest, scopeOf, subjectOf } from './restore.ts';
import { coversCall, coversRequest } from './signed-writes.ts';

const methods = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/**
 * The methods that any restore may call: reads, writes of content that is named by its digest, and requests that
 * `approves` decides.
 */
const FOR_ANY_RESTORE = methods(`
  backups.credentials backups.key backups.record-damage backups.state objects.key secrets.readers secrets.set
  images.missing images.pull images.put-blob images.put-files images.resolve images.tag
  services.missing-paths services.missing-here services.lend-keys
`);
/**
 * The methods that a restore may call for the apps that it restores. They include reads, because damaged parts of the
 * backup are taken from the current files.
 */
const FOR_ITS_APPS = methods(`
  services.apply services.deploy services.stop services.fill-host-path services.fill-here services.set-on-node
  volumes.import volumes.import-all volumes.has-lost volumes.unpack volumes.unpack-all
  volumes.export volumes.pack volumes.snapshot
`);
const FOR_WHOLE_RESTORE = methods(`
  backups.buckets backups.inherit backups.record-restore backups.restore-bucket backups.schedule
  objects.attributes objects.put objects.set-retention s3.add-key kv.put config.change
  alerts.apply autoupdate.schedule-app autoupdate.schedule-nodes catalog.add ingress.add ingress.set-https
  plugins.install plugins.set-author plugins.stage pools.deploy sentinel.mode voice.configure
  ui.add-device ui.disable ui.enable ui.reserve volumes.set-limit volumes.set-retention
  schedule-add status.allow-absence update.follow workflows.apply
`);

function appOf({ input: { service, volume, name } }: Call): string {
  return serviceOfSet(String(service ?? volume ?? name).split('/')[0] ?? '');
}

export function restoreLock(request: RestoreRequest): string {
  const subject = subjectOf(request);
  return subject === undefined ? ALL_APPS : appLock(serviceOfSet(subject));
}

/** Whether a restore with this signed order may make the call. Also used by operations whose steps start a restore. */
export function permitsRestore(
  { request, operators, writes }: Pick<RestoreOrder, 'request' | 'operators' | 'writes'>,
  call: Call,
): boolean {
  const { method, input } = call;
  const subject = subjectOf(request);
  if (FOR_ANY_RESTORE.has(method)) return true;
  if (subject !== undefined) return FOR_ITS_APPS.has(method) && appOf(call) === serviceOfSet(subject);
  if (method === 'approvals.add-operator')
    return operators.some(
      ({ name, role, key }) => input['name'] === name && input['role'] === role && input['key'] === key,
    );
  const isSignedDevice = writes.some(({ key }) => key === remoteNodeKey(String(input['node'])));
  if (method === 'remove-voter') return isSignedDevice;
  if (method === 'members.set-remote') return isSignedDevice && input['remote'] === true;
  if (method === 'approvals.request') return input['name'] === 'workflows.grant';
  if (method === 'services.fill-here') return writes.some(({ key }) => key === definitionKey(appOf(call)));
  return FOR_ITS_APPS.has(method) || FOR_WHOLE_RESTORE.has(method);
}

export const restoreKind: OperationKind<RestoreOrder> = {
  name: 'backups.restore',
  input: restoreOrder,
  needsAdmin: true,
  reportsItself: true,
  patienceMs: HOUR,
  title: ({ request }) => `restoring ${scopeOf(request)} from ${request.from}`,
  locks: ({ request }) => [restoreLock(request)],
  runsOn: ({ node }) => node,
  privateDigest: ({ planDigest }) => planDigest,
  permits: permitsRestore,
  approves: ({ writes }, request) => coversRequest(writes, request),
  needsSignature: ({ writes }, call) => call.method === 'approvals.request' && !coversCall(writes, call),
};
