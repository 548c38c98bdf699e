/** Reads one app in the CasaOS format: a Compose file with its description under `x-casaos`. Pure. */
import { parseDocument, visit } from 'yaml';
import * as z from 'zod';
import { normaliseYaml } from '#core/node/user-files/yaml-source.ts';
import type { Listing } from './contract.ts';

const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const text = scalar.catch('');
/** Parses a text that may be translated, and yields the English version, or else the first translation. */
const translated = z
  .union([
    scalar,
    z.record(z.string(), text).transform((all) => all['en_US'] || all['en_us'] || Object.values(all)[0] || ''),
  ])
  .catch('');
const described = z.array(z.object({ container: text, description: translated })).catch([]);

const assignment = (item: string): [string, string | null] => {
  const [, name = item, value = null] = /^([^=]*)=(.*)$/s.exec(item) ?? [];
  return [name, value];
};

const mounts = z
  .array(z.union([z.string(), z.looseObject({ source: z.string().optional(), target: z.string() })]))
  .nullish();

const service = z.looseObject({
  image: z.string(),
  environment: z
    .union([
      z.record(z.string(), scalar.nullable()),
      z.array(scalar).transform((items) => Object.fromEntries(items.map(assignment))),
    ])
    .nullish(),
  volumes: mounts,
  devices: mounts,
  ports: z.array(z.union([scalar, z.looseObject({ published: scalar.optional(), target: scalar })])).nullish(),
  'x-casaos': z.object({ envs: described, ports: described }).optional().catch(undefined),
});
export type Service = z.infer<typeof service>;

const file = z.looseObject({
  services: z.record(z.string(), service),
  volumes: z.record(z.string(), z.unknown()).nullish(),
  'x-casaos': z.object({
    title: translated,
    tagline: translated,
    description: translated,
    category: text,
    icon: text,
    architectures: z.array(text).catch([]),
    port_map: text,
    scheme: text,
    index: text,
    tips: z.object({ before_install: translated }).catch({ before_install: '' }),
  }),
});

export interface Entry extends Listing {
  readonly description: string;
  readonly notes: string;
  /** The URL of the app's icon. A stored entry may lack it. */
  readonly icon?: string;
  /** The location of the app's web interface. `port` is a published port, or empty. */
  readonly web: { readonly port: string; readonly scheme: string; readonly path: string };
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
  /** The other top-level sections of the Compose file. */
  readonly sections: Readonly<Record<string, unknown>>;
}

export function slugOf(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .slice(0, 40)
    .replace(/^-|-$/g, '');
}

/**
 * Parses an app's Compose file into a catalogue entry. If it is not a valid CasaOS app, returns the reason as a string.
 */
export function readEntry(folder: string, source: string): Entry | string {
  const document = parseDocument(normaliseYaml(source), { merge: true, uniqueKeys: false, logLevel: 'error' });
  const [error] = document.errors;
  if (error !== undefined) return `line ${error.linePos?.[0].line ?? 1} is not valid YAML`;
  visit(document, {
    // `UMASK: 022` and `VERSION: 1.10` must stay as they were typed.
    Scalar(_, node) {
      if (typeof node.value === 'number' && String(node.value) !== node.source) node.value = node.source;
    },
  });
  let parsed: ReturnType<typeof file.safeParse>;
  try {
    parsed = file.safeParse(JSON.parse(JSON.stringify(document.toJS())));
  } catch {
    return 'its YAML aliases cannot be resolved';
  }
  if (!parsed.success) return `${parsed.error.issues[0]?.path.join('.') || 'the content'} is missing or invalid`;
  const { services, volumes, networks, configs, secrets, 'x-casaos': about } = parsed.data;
  const id = slugOf(folder);
  if (id === '') return "its folder's name has no letter or digit";
  return {
    id,
    title: plain(about.title, 80) || id,
    tagline: plain(about.tagline, 200),
    category: plain(about.category, 40),
    icon: about.icon,
    architectures: about.architectures,
    description: plain(about.description, 2_000),
    notes: plain(about.tips.before_install, 2_000),
    web: { port: about.port_map, scheme: about.scheme || 'http', path: about.index },
    services,
    volumes: volumes ?? {},
    sections: { networks, configs, secrets },
  };
}

/** Returns the text of a file from which `readEntry` reads the same entry. */
export function fileOf({ services, volumes, sections, notes, web, ...listing }: Entry): string {
  const about = {
    ...listing,
    port_map: web.port,
    scheme: web.scheme,
    index: web.path,
    tips: { before_install: notes },
  };
  return JSON.stringify({ services, volumes, ...sections, 'x-casaos': about });
}

/** Shortens a text to `lengthMax`, and removes the Markdown marks that would be noise in plain text. */
function plain(markdown: string, lengthMax: number): string {
  const stripped = markdown
    .slice(0, lengthMax)
    .replace(/^[ |:-]{4,}\n/gm, '')
    .replace(/^#+ |\*\*|`|^\| *| *\|$/gm, '')
    .trim();
  return markdown.length > lengthMax ? `${stripped}…` : stripped;
}
