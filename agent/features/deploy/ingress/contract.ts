import type { IncomingMessage, ServerResponse } from 'node:http';
import * as z from 'zod';
import { tunnelMessage } from '#agent/platform/calls/tunnel.ts';
import type { Contract } from '#agent/platform/contract/contract.ts';
import { dependantsMethod } from '#agent/platform/authority/dependants.ts';
import { nodeReference, nothing } from '#agent/platform/contract/inputs.ts';
import { errors } from './errors.ts';
import type { MulticastNames } from './multicast-names.ts';
import { domainSettings, httpsView, keyBundle, keyKind, localSettings } from './https-records.ts';
import type { OccupiedPort, Port, Publication } from './public/publication.ts';
import { publishedName, publishSpec } from './public/publish-spec.ts';

const port = z.int().min(1).max(65_535);
const dryRun = z.boolean().default(false);

export const nameView = z.strictObject({
  name: z.string(),
  service: z.string().nullable().describe('null for a name from `name add`'),
  target: z
    .object({ port, on: z.array(z.string()).readonly().describe('identities'), allow: publishSpec.shape.allow })
    .optional()
    .describe('where a name from `name add` leads'),
  hosts: z.array(z.string()),
  links: z.array(z.string()),
  node: z.string().nullable().describe('the node that answers for it; null if none can'),
  problems: z.array(z.string()),
  addressSettings: z.array(z.string()).optional().describe('variables of its service that probably hold its address'),
  redirects: z.boolean().optional().describe('its HTTP leads to HTTPS once it has a certificate'),
});
export type NameView = z.infer<typeof nameView>;

export const contract = {
  settings: z.object({
    dns: z.boolean().default(false).describe('whether the node answers DNS queries for published names on port 53'),
    proxy: z
      .boolean()
      .default(true)
      .describe('whether the node answers for published names and forwards their connections'),
  }),
  api: {
    'ingress.list': {
      summary: 'The published names. Needs no quorum.',
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: z.array(nameView),
    },
    'ingress.add': {
      summary: 'Give a name to an HTTP port of some nodes, such as the S3 endpoint. Returns its link.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'add the name {name}',
      input: z.strictObject({
        name: publishedName,
        port,
        on: z.array(nodeReference).max(8),
        allow: publishSpec.shape.allow,
        dryRun,
      }),
      output: z.object({ link: z.string(), nodes: z.array(z.string()) }),
    },
    'ingress.remove': {
      summary: 'Remove a name that was added.',
      role: 'admin',
      risk: 'write',
      touches: 'computed',
      safeguard: 'undo',
      timeline: 'remove the name {name}',
      input: z.strictObject({ name: publishedName, dryRun }),
      output: z.null(),
    },
    'ingress.https': {
      summary: "The mesh's local authority and domain certificate. Needs no quorum.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: nothing,
      output: httpsView,
    },
    'ingress.set-https': {
      summary: 'Set the local authority or the domain, after its secret. Null turns one off.',
      role: 'admin',
      risk: 'high',
      touches: 'unprotected',
      safeguard: 'approval',
      timeline: 'change the HTTPS settings',
      input: z.strictObject({
        local: localSettings.nullish(),
        domain: domainSettings.nullish(),
        dryRun: z.boolean().default(false),
      }),
      output: z.object({ request: z.string().nullable() }),
    },
    'ingress.dependants': dependantsMethod,
    'ingress.certificate': {
      summary: "The last certificate of a name's chain, as PEM; null without HTTPS.",
      role: 'viewer',
      risk: 'read',
      touches: 'unprotected',
      input: z.strictObject({ name: publishedName }),
      output: z.string().nullable(),
    },
  },
  rpc: {
    'ingress.drain': {
      summary: "Send no more connections to the caller's replica, and return when the open ones have ended.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ service: z.string().max(64) }),
      output: z.null(),
    },
    'ingress.lease': {
      summary: 'Promise a floating address to the caller for a few seconds, or end that promise.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ address: z.ipv4(), claim: z.string().max(64), release: z.boolean() }),
      output: z.boolean(),
    },
    'ingress.reserve': {
      summary: 'Reserve a floating address for the caller while its agent restarts, or end that reservation.',
      access: 'read',
      touches: 'unprotected',
      input: z.object({ address: z.ipv4(), claim: z.string().max(64), release: z.boolean() }),
      output: z.boolean(),
    },
    'ingress.probe': {
      summary: 'What holds a name, ports or an address on this node or its networks. Null if it is no proxy.',
      access: 'work',
      touches: 'unprotected',
      risk: 'read',
      input: z.object({
        name: publishedName.optional(),
        ports: z.array(z.object({ port, protocol: z.enum(['tcp', 'udp']) })).max(32),
        hasHttp: z.boolean(),
        address: z.ipv4().optional(),
        service: z.string().max(64).nullable(),
      }),
      output: z
        .object({ taken: z.string().nullable(), noHttp: z.string().nullable(), noAddress: z.string().nullable() })
        .nullable(),
    },
    'ingress.key': {
      summary: 'A mesh-wide certificate with its private key; null if this node has another.',
      access: 'work',
      touches: 'unprotected',
      reveals: { what: "a certificate's private key" },
      input: z.object({ kind: keyKind, fingerprint: z.string().max(128) }),
      output: keyBundle.nullable(),
    },
    'ingress.authority': {
      summary: "The last certificate of a name's chain.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ name: publishedName }),
      output: z.string(),
    },
  },
  streams: {
    'ingress.connect': {
      summary: "Carry a proxy's connection to a published port of this node's replica.",
      access: 'read',
      touches: 'unprotected',
      input: z.object({ name: publishedName, port, serverName: z.string().max(255).optional() }),
      upload: 'bytes',
      output: tunnelMessage,
    },
  },
  errors,
  events: {
    NAME_CHANGED: 'a name was added or removed',
    FORMER_MESH: 'A node of the mesh that this one was restored from is running, with old data.',
    NAME_CONFLICT: 'another device answers for a published name, so the mesh does not',
    NAME_UNSERVED: 'no node can answer for a published name or hold its floating address',
    BACKEND_UNREACHABLE: 'a proxy cannot connect to any backend of a name, although they count as healthy',
    PROXY_LIMITED: 'a node cannot open a port, read a certificate or hold an address; other nodes serve that name',
    CERTIFICATE_MISMATCH: 'the certificate of a published name is for other hosts',
    CERTIFICATE_EXPIRING: 'the certificate of a published name expires within three weeks',
    CERTIFICATE_EXPOSED: 'a node that is now banned has the key of a mesh-wide certificate',
    CERTIFICATE_RENEWED: "this node got a certificate for the mesh's domain",
    RENEWAL_FAILING: "the certificate of the mesh's domain was not issued or renewed",
    DOMAIN_RECORD_FAILING: "the address record of the mesh's domain could not be updated",
    ADDRESS_MOVED: 'this node took or gave up a floating address',
  },
} as const satisfies Contract;

export interface Page {
  readonly name: string;
  /** Handles HTTPS requests from local networks. Without this handler, the name is only reserved. */
  readonly handle?: ((request: IncomingMessage, response: ServerResponse) => void) | undefined;
  /** Handles the plain HTTP requests for `/` while the mesh waits for its first admin. */
  readonly handleSetup?: Page['handle'];
}

export interface PageNode {
  readonly node: string;
  /** The host names and addresses that lead to the page on that node only. */
  readonly hosts: readonly string[];
}

/** Loads the mDNS responder alone, for a machine that has no mesh yet, and so no proxy. */
export const loadMulticastNames = (): Promise<{ MulticastNames: typeof MulticastNames }> =>
  import('./multicast-names.ts');

export interface Ingress {
  /** Serves the web page under a name, which takes precedence over the names of services. */
  setPage(page: Page | undefined): void;
  /** The hosts of the page's name. */
  pageHosts(): readonly string[];
  /** The other nodes that serve the page, the online ones first. */
  pageNodes(): readonly PageNode[];
  /** Sets the ids of the meshes that this mesh was restored from. Their nodes lose every name that both meshes have. */
  setFormerMeshes(ids: readonly string[]): void;
  /** Whether a node is a proxy. A node whose agent stops remains a proxy only if the agent leaves an interim proxy. */
  isProxy(node: string): boolean;
  /** Whether this node's proxy, or its interim proxy, has a port at one of the node's addresses. */
  listensOn(port: Port, address: string): boolean;
  linksOf(publication: Publication): string[];
  /** Where a container of this node reaches each published host. An undefined address is this node. */
  hosts(): readonly { readonly host: string; readonly service: string | null; readonly address: string | undefined }[];
  /** The IPv4 addresses that a node has on LANs. Empty unless the node is a proxy. */
  addressesOf(node: string): readonly string[];
  /** Replaces the published services, and the ports that replicas need on this node. */
  setServices(
    publications: readonly Publication[],
    occupied: readonly OccupiedPort[],
    addressSettingsOf: (service: string) => string[],
  ): void;
  /** Throws if a name, port or address that the publication newly requests is taken. */
  check(wanted: Publication): Promise<void>;
  /** Resolves when no proxy has a connection to this node's replica, or after the time limit. */
  drain(service: string): Promise<void>;
}

declare module '#agent/platform/contract/contract.ts' {
  interface Contracts {
    ingress: typeof contract;
  }
  interface Provided {
    ingress: Ingress;
  }
}
