import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { S3Error } from './public/s3-error.ts';

const NAMESPACE = 'http://s3.amazonaws.com/doc/2006-03-01/';

/**
 * The child elements to render, by name. A list repeats its element, and undefined omits it. A name may be followed by
 * attributes.
 */
export interface Fields {
  readonly [name: string]: string | number | boolean | undefined | Fields | readonly Fields[] | readonly string[];
}

export function renderXml(root: string, content: Fields | string): string {
  return `<?xml version="1.0" encoding="UTF-8"?>\n<${root}${root === 'Error' ? '' : ` xmlns="${NAMESPACE}"`}>${render(content)}</${root}>`;
}

function render(content: Fields | string | number | boolean): string {
  if (typeof content !== 'object')
    return String(content).replaceAll(/[<>&\p{Cc}]/gu, (mark) => (mark < ' ' ? '\uFFFD' : `&#${mark.charCodeAt(0)};`));
  let text = '';
  for (const [name, value] of Object.entries(content))
    if (value !== undefined)
      for (const item of (Array.isArray(value) ? value : [value]) as Fields[])
        text += `<${name}>${render(item)}</${name.includes(' ') ? name.slice(0, name.indexOf(' ')) : name}>`;
  return text;
}

export function readXml(text: string, root: string): XmlElement {
  try {
    const element = parseXml(text).root;
    if (element?.name === root) return element;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
  }
  throw new S3Error('MalformedXML', `The body is not a well-formed ${root} document.`);
}

export function childrenOf(parent: XmlElement, name?: string): XmlElement[] {
  return parent.children.filter(
    (child): child is XmlElement => child instanceof XmlElement && (name === undefined || child.name === name),
  );
}

export function numberOf(parent: XmlElement, name: string): number | undefined {
  const text = textOf(parent, name)?.trim();
  if (text !== undefined && !/^\d{1,15}$/.test(text))
    throw new S3Error('InvalidArgument', `${name} must be a whole number.`);
  return text === undefined ? undefined : Number(text);
}

export function textOf(parent: XmlElement, name: string): string | undefined {
  return childrenOf(parent, name)[0]?.text;
}
