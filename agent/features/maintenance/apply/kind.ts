/** `robonet apply` as an operation. Its input is what the other nodes need to check its requests. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { makesChange } from '#agent/features/cluster/config/public/signed-change.ts';
import { appChange, makesAppChange, plansOrDeploys } from '#agent/features/deploy/services/public/operations.ts';
import { appLock, type Call, nodeLock, type OperationKind } from '#agent/platform/contract/operation.ts';
import { SETTLE_MS } from '#agent/platform/operations/rules.ts';
import { APPLY_LIMITS as LIMITS } from './limits.ts';

const machineWork = z.object({
  node: z.string(),
  name: z.string(),
  what: z.string(),
  manifest: z.string(),
  /** The skills that the node announces once it has the packages. */
  skills: z.array(z.string()),
});
export type MachineWork = z.output<typeof machineWork>;

const input = z.object({
  file: z.string().max(200),
  /** The node through which the files were uploaded. */
  node: z.string(),
  /**
   * The digest of the uploaded task list. The upload is sealed for `node`, because the apps' sources hold passwords.
   */
  tasks: z.string().regex(/^[\da-f]{64}$/),
  /** The digest of the unsealed tasks, which become the operation's private data. */
  privateDigest: z.string().length(64),
  /** The digest of the change of settings. Null if the file changes no setting. */
  settings: z.string().nullable(),
  machines: z.array(machineWork),
  /** The names of the services and apps that the operation deploys or removes. */
  names: z.array(z.string()),
  /** The changes to those services and apps that could be planned before the operation starts. */
  changes: z.array(appChange),
});
export type Application = z.output<typeof input>;

export const TASKS_LABEL = 'apply';

/**
 * The API methods that the operation may call with any input. No other node serves them to a member, and the node that
 * runs the operation takes their inputs from the signed upload.
 */
const OWN_METHODS = ['config.change', 'workflows.apply', 'workflows.remove', 'services.stop', 'services.cancel'];

/** The methods that read a service's log. The operation needs them to show the last lines after a failed rollout. */
const LOG_METHODS = ['services.logs', 'services.tail'];

export const application: OperationKind<Application> = {
  name: 'apply.file',
  input,
  needsAdmin: false,
  patienceMs: LIMITS.installMsMax,
  settleMs: SETTLE_MS,
  title: ({ file }) => `applying ${file}`,
  locks: ({ names, machines }) => ['apply', ...names.map(appLock), ...machines.map(({ node }) => nodeLock(node))],
  runsOn: ({ node }) => node,
  privateDigest: ({ privateDigest }) => privateDigest,
  permits: ({ names, machines }, call) =>
    OWN_METHODS.includes(call.method) ||
    machines.some((machine) => provides(machine, call)) ||
    names.some((name) => plansOrDeploys(name, call) || readsLog(name, call)),
  approves: ({ settings, changes }, request) =>
    (settings !== null && makesChange(settings, request)) || changes.some((change) => makesAppChange(change, request)),
};

function readsLog(name: string, { method, input: call }: Call): boolean {
  return LOG_METHODS.includes(method) && call['name'] === name;
}

function provides({ node, what, manifest }: MachineWork, { method, input: call }: Call): boolean {
  const { name, input: given, nodes } = call;
  return (
    method === 'approvals.request' &&
    isDeepStrictEqual([name, given, nodes], ['apply.provide', { what, manifest }, [node]])
  );
}
