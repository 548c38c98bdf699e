import * as z from 'zod';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { approvalReason, nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from './model/limits.ts';
import { manifestSchema, pluginName as name } from './model/manifest.ts';
import {
  author,
  digest,
  logLine,
  nodeLogLine,
  nodeReport,
  plan,
  pluginView,
  release,
  row,
  script,
  settings,
} from './model/schemas.ts';

const on = z.array(nodeReference).max(1_000).default([]);
const reason = approvalReason.optional();
const dryRun = z.boolean().default(false);
const requested = z.object({ request: z.string().nullable() });

export const contract = {
  api: {
    'plugins.dependants': dependantsMethod,
    'plugins.list': {
      summary: 'Installed plugins and their state on each node.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: name.optional() }),
      output: z.array(pluginView),
    },
    'plugins.manifests': {
      summary: 'The manifests of installed plugins.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(manifestSchema),
    },
    'plugins.metrics': {
      summary: 'The names of the metrics that installed plugins declare.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(z.string()),
    },
    'plugins.stage': {
      summary: 'Have the nodes check a package: the request body, or the installed plugin `name`.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'check a plugin',
      upload: true,
      input: z.strictObject({ name: name.optional(), on, dryRun }),
      output: plan,
    },
    'plugins.install': {
      summary: 'Activate a staged package. New permissions need approval.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'install the plugin package {digest}',
      input: z.strictObject({ digest, on, ifRevision: z.int(), reason }),
      output: requested,
    },
    'plugins.rollback': {
      summary: 'Return to the previous version.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'roll back the plugin {name}',
      input: z.strictObject({ name, dryRun }),
      output: release,
    },
    'plugins.resume': {
      summary: 'Start a disabled or suspended plugin again.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'resume the plugin {name}',
      input: z.strictObject({ name, dryRun }),
      output: release,
    },
    'plugins.remove': {
      summary: 'Remove a plugin and its data from the named nodes, or from all.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'undo',
      timeline: 'remove the plugin {name}',
      input: z.strictObject({ name, on, dryRun }),
      output: z.object({ nodes: z.array(z.string()) }),
    },
    'plugins.logs': {
      summary: "A plugin's recent log lines from all of its nodes.",
      role: 'user',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({
        name,
        on,
        lines: z.int().min(0).max(LIMITS.logLinesMax).default(50),
        follow: z.boolean().default(false),
      }),
      output: nodeLogLine,
      streams: 'items',
    },
    'plugins.authors': {
      summary: 'The keys that may sign plugins, and revoked ones.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(author),
    },
    'plugins.set-author': {
      summary: "Pin or revoke an author's key.",
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change the plugin author {name}',
      input: z.strictObject({
        name: z.string().regex(/^[\w.@-]{1,48}$/, { error: 'expected up to 48 letters, digits and . _ @ -' }),
        key: z.string().max(1_000),
        status: z.enum(['pinned', 'revoked']),
        reason,
      }),
      output: requested,
    },
    'plugins.allow-script': {
      summary: 'Allow one run of a raw script on one node.',
      role: 'admin',
      risk: 'write',
      touches: 'unprotected',
      safeguard: 'transient',
      timeline: 'allow a script on {node}',
      input: z.strictObject({ node: nodeReference, script }),
      output: z.null(),
    },
  },
  rpc: {
    'plugins.check': {
      summary: 'Fetch and check a package. Without a digest, check only the sandbox.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ digest: digest.optional() }),
      output: z.null(),
    },
    'plugins.report': {
      summary: "A plugin's state on this node.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ name, revision: z.int() }),
      output: nodeReport.nullable(),
    },
    'plugins.expect-script': {
      summary: 'Allow one run of a raw script.',
      access: 'work',
      touches: 'unprotected',
      input: script,
      output: z.null(),
    },
  },
  streams: {
    'plugins.package': {
      summary: 'The files of a package.',
      access: 'read',
      forRemote: true,
      touches: 'unprotected',
      input: z.object({ digest }),
      output: 'bytes',
    },
    'plugins.query': {
      summary: "The rows of a plugin's query.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ name }),
      output: z.array(row).max(LIMITS.rowsMax),
    },
    'plugins.tail': {
      summary: "A plugin's log on this node.",
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({ name }),
      output: z.array(logLine),
    },
  },
  highRiskCommands: {
    'plugins.run-script': { summary: 'Allow one run of a raw script on several nodes.', risk: 'policy', input: script },
  },
  settings,
  errors,
  events: {
    PLUGIN_REMOVED: 'a plugin was removed from some or all of its nodes',

    PLUGIN_STARTED: 'a version of a plugin has started on this node',
    PLUGIN_REFUSED: 'a plugin failed a check on this node, and its code did not run',
    PLUGIN_DENIED: 'a plugin tried something for which it has no permission',
    PLUGIN_CRASHED: 'a plugin exited or was stopped at a limit; it restarts after a delay',
    PLUGIN_DISABLED: 'a plugin is stopped on all nodes, after three crashes or by the setting plugins.on_violation',
    PLUGIN_SUSPENDED: "a plugin's files were changed on a node, which now runs no plugins",
    PLUGIN_SCRIPT: 'a raw script was allowed to run once on this node',
  },
} as const satisfies Contract;

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    plugins: typeof contract;
  }
}
