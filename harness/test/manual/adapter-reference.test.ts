/** Generates the reference of an adapter's core, capabilities and observation from their types and comments. */
import ts from 'typescript';
import { expect, test } from 'vitest';
import { code, expectGenerated, list, wrapped } from './generated.testkit.ts';

/** The types whose fields are listed below a field that has or returns them. Others have their own sections. */
const NESTED = /^(SkippedDataChecks|Probing|ConfigTaken|CommandLine|Endpoint|Directive|Words|ListedEntry|Dependency)$/;

const options = { lib: ['lib.es5.d.ts'], types: [], strict: true };
const program = ts.createProgram(['harness/model/system.ts'], options);
const checker = program.getTypeChecker();

function typeIn(file: string, name: string): ts.Type {
  const module = checker.getSymbolAtLocation(program.getSourceFile(`harness/model/adapter/${file}`) as ts.Node);
  return checker.getDeclaredTypeOfSymbol(checker.tryGetMemberInModuleExports(name, module as ts.Symbol) as ts.Symbol);
}

/** Leaves out what a comment says to the authors of protocols. */
function commentOf(symbol: ts.Symbol): string {
  const text = ts.displayPartsToString(symbol.getDocumentationComment(checker)).replace(/\s+/g, ' ');
  expect(text, `the comment of ${symbol.name}`).not.toBe('');
  return text.replace(/ ?Protocols only:.*/, '');
}

function nestedIn(type: ts.Type): ts.Type | undefined {
  if (NESTED.test(type.getSymbol()?.name ?? '')) return type;
  if (type.isUnion()) return type.types.map(nestedIn).find(Boolean);
  if (!(type.flags & ts.TypeFlags.Object)) return undefined;
  const inner = type.getCallSignatures()[0]?.getReturnType() ?? type.getStringIndexType() ?? type.getNumberIndexType();
  return inner && nestedIn(inner);
}

function fieldsOf(type: ts.Type, indent = ''): string[] {
  return type.getProperties().flatMap((field) => {
    const comment = commentOf(field);
    if (comment === '') return [];
    const value = checker.getTypeOfSymbol(field).getNonNullableType();
    const parameters = value.getCallSignatures()[0]?.parameters.map(({ name }) => name);
    const suffix = parameters ? `(${parameters.join(', ')})` : checker.typeToString(value) === 'true' ? ': true' : '';
    const required = field.flags & ts.SymbolFlags.Optional ? '' : ' (required)';
    const nested = field.name === 'data' ? value : indent === '' && nestedIn(value);
    const item = list([`${code(field.name + suffix)}${required}: ${comment}`], indent);
    return [item, ...(nested ? fieldsOf(nested, `${indent}  `) : [])];
  });
}

const sectionOf = (type: ts.Type): string => `${wrapped(commentOf(type.symbol))}\n\n${fieldsOf(type).join('\n')}`;

test('the reference has every field of the core, of each capability and of the observation', async () => {
  const capabilities = typeIn('capabilities.ts', 'Capabilities').getProperties();
  await expectGenerated('docs/reference/adapters.md', {
    core: sectionOf(typeIn('core.ts', 'AdapterCore')),
    ...Object.fromEntries(capabilities.map((each) => [each.name, sectionOf(checker.getTypeOfSymbol(each))])),
    observation: fieldsOf(typeIn('member-client.ts', 'MemberObservation')).join('\n'),
  });
});
