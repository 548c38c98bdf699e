/** Finds the texts of next steps in the source that name a command or a flag without declaring it. */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync, visitorKeys } from 'oxc-parser';

/** Matches a command, a flag or an environment variable. */
export const NEEDS_TERMINAL = /`(?:robonet|sudo|provision)[ `]|^robonet |(?:^|[ (`])--[a-z]|ROBONET_|In a terminal/;

const NAMES = /^(?:next|NEXT|[A-Z_]*ADVICE)$/;

function* nodesOf(node, ancestors = []) {
  yield [node, ancestors];
  for (const key of visitorKeys[node.type] ?? [])
    for (const child of [node[key]].flat()) if (child) yield* nodesOf(child, [node, ...ancestors]);
}

const programs = new Map();
function programOf(file: string) {
  if (!programs.has(file))
    programs.set(file, parseSync(file, readFileSync(file, 'utf8'), { preserveParens: false }).program);
  return programs.get(file);
}

/** Returns the function that a name stands for in a file, where it is declared or imported. */
function functionOf(file: string, name: string) {
  for (const [node, [parent]] of nodesOf(programOf(file))) {
    if (node.type === 'ImportSpecifier' && node.local.name === name) {
      const { value } = parent.source;
      if (!/^[#.]/.test(value)) return undefined;
      return functionOf(value.startsWith('#') ? value.slice(1) : join(dirname(file), value), node.imported.name);
    }
    const declared = node.type === 'MethodDefinition' ? node.value : (node.init ?? node);
    if ((node.id ?? node.key)?.name === name && declared.params !== undefined) return declared;
  }
  return undefined;
}

/** Whether an object describes what depends on a node or an author. Plans print those as prose. */
const isListed = ({ properties = [] }) => properties.some(({ key }) => ['blocks', 'ends'].includes(key?.name));

/** Whether the value of an expression becomes a next step, because of where it stands. */
function isAdvice(file: string, node, [parent, ...ancestors]): boolean {
  switch (parent.type) {
    case 'Property':
      return parent.value === node && parent.key.name === 'next' && !isListed(ancestors[0]);
    case 'VariableDeclarator':
      return NAMES.test(parent.id.name ?? '') && !Array.from(nodesOf(ancestors[1])).some(([each]) => isListed(each));
    case 'TaggedTemplateExpression':
      return parent.tag.name === 'advise';
    case 'ConditionalExpression':
    case 'LogicalExpression':
    case 'TemplateLiteral':
      return parent.test !== node && isAdvice(file, parent, ancestors);
    case 'CallExpression': {
      const { name, property } = parent.callee;
      const parameter = functionOf(file, name ?? property?.name)?.params[parent.arguments.indexOf(node)];
      return NAMES.test((parameter?.left ?? parameter)?.name ?? '');
    }
    default:
      return false;
  }
}

export function undeclaredAdviceIn(file: string) {
  if (!NEEDS_TERMINAL.test(readFileSync(file, 'utf8').replaceAll(/['"]/g, ' '))) return [];
  return Array.from(nodesOf(programOf(file))).flatMap(([node, ancestors]) => {
    const text = node.type === 'TemplateLiteral' ? node.quasis.map(({ value }) => value.cooked).join('…') : node.value;
    const isFound = typeof text === 'string' && NEEDS_TERMINAL.test(text) && isAdvice(file, node, ancestors);
    return isFound ? [{ text, node, ancestors }] : [];
  });
}
