/** Judges a handler's writes to the replicated store by its method's safeguard (docs/internals/authority.md#safeguards). Pure. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Safeguard } from '../contract/contract.ts';

interface WorkKeys {
  readonly keys: RegExp;
  /**
   * Matches the only methods that may write these keys. If absent, other features may write them too, through the
   * owning feature's interface.
   */
  readonly methods?: RegExp;
}

/** The records of work, of its results and of elections. They define nothing, so every safeguard permits them. */
const WORK_KEYS: readonly WorkKeys[] = [
  { keys: /^[\w-]+\/(?:trusted\/leader|voters)\// },
  { keys: /^alerts\/trusted\/alerts\// },
  { keys: /^autoupdate\/trusted\/(?:run$|operation$|unfinished\/)/, methods: /^autoupdate\.run-nodes$/ },
  // The record of an app has the result of its last check.
  { keys: /^autoupdate\/trusted\/apps\//, methods: /^autoupdate\.run-app$/ },
  { keys: /^backups\/trusted\/(?:locks|operations|results)\//, methods: /^backups\./ },
  { keys: /^forge\/trusted\/ranks\// },
  // Any workload may pull its image.
  { keys: /^images\/trusted\/images\// },
  { keys: /^kv-operator\/last$/ },
  { keys: /^members\/trusted\/(?:pending-invitations|unsigned)\// },
  // The first use of the object store creates its keys.
  { keys: /^objects\/trusted\/(?:key$|data-keys\/)/ },
  { keys: /^operations\/trusted\/(?:intents\/|progress\/|sequence$)/ },
  { keys: /^plugins\/(?:data|disabled|retained)\//, methods: /^plugins\./ },
  { keys: /^pools\/(?:barriers\/|semaphores\/|trusted\/(?:journal\/|problems$))/ },
  // The workers of a `map` are stored under a lease, so they end with the request.
  { keys: /^pools\/trusted\/deployments\/_map-/, methods: /^pools\.map$/ },
  { keys: /^secrets\/trusted\/shares\// },
  { keys: /^services\/trusted\/(?:active-approvals|deployments|disk-stops|first-labels|placements)\// },
  { keys: /^ui\/pairings\//, methods: /^ui\./ },
  { keys: /^voice\/(?:audit|spoken)\//, methods: /^voice\./ },
  // This record has a volume's holder and standbys, which a takeover or a recovery changes.
  { keys: /^volumes\/trusted\/sets\// },
  // A run keeps its own copy of the definition, so only the list of saved workflows defines anything.
  { keys: /^workflows\/trusted\/(?!saved\/)/ },
];

/** The features that revert their keys with a method `FEATURE.revert-node`, instead of declaring them `undoable`. */
export const SELF_REVERTING_FEATURES: readonly string[] = ['alerts', 'kv', 'services', 'workflows'];

export interface GuardedCall {
  readonly method: string;
  readonly safeguard: Safeguard;
  /** The identity of the node that runs the handler. */
  readonly self: string;
  /** Whether `sentinel undo` reverts keys of this feature. */
  hasUndo(feature: string): boolean;
}

/**
 * Returns the fault that refuses a non-admin's write of this key, or undefined if the handler may write it without an
 * approval.
 */
export function refusalOfWrite(call: GuardedCall, key: string): Fault | undefined {
  const { method, safeguard, self } = call;
  if (typeof safeguard === 'object') return undefined;
  const [feature = ''] = key.split('/', 1);
  const isOwnNodes = key.startsWith(`${feature}/nodes/${self}`);
  const isUndoable = safeguard === 'undo' && call.hasUndo(feature);
  const isWork = WORK_KEYS.some(({ keys, methods }) => keys.test(key) && (methods?.test(method) ?? true));
  if (isOwnNodes || isUndoable || isWork) return undefined;
  return new Fault(
    ERROR_CODE.operatorNotPermitted,
    `${method} has the safeguard ${safeguard}, so only an admin may change ${key} with it`,
    {
      next: "Run it with an admin's key. This is also a bug in roboNet; please report it.",
    },
  );
}
