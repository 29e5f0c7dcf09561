/** Generates the reference of an adapter's core, observation and capabilities from their types and comments. */
import ts from 'typescript';
import { expect, test } from 'vitest';
import { code, expectGenerated, list, table, wrapped } from './generated.testkit.ts';

const options = { lib: ['lib.es5.d.ts'], types: [], strict: true };
const program = ts.createProgram(['domain/model/system.ts'], options);
const checker = program.getTypeChecker();

function typeIn(file: string, name: string): ts.Type {
  const module = checker.getSymbolAtLocation(program.getSourceFile(`domain/model/adapter/${file}`) as ts.Node);
  return checker.getDeclaredTypeOfSymbol(checker.tryGetMemberInModuleExports(name, module as ts.Symbol) as ts.Symbol);
}

function commentOf(symbol: ts.Symbol): string {
  const text = ts.displayPartsToString(symbol.getDocumentationComment(checker)).replace(/\s+/g, ' ');
  expect(text, `the comment of ${symbol.name}`).not.toBe('');
  return text;
}

function describeField(field: ts.Symbol): string {
  const [signature] = checker.getTypeOfSymbol(field).getNonNullableType().getCallSignatures();
  const parameters = signature ? `(${signature.parameters.map(({ name }) => name).join(', ')})` : '';
  const required = field.flags & ts.SymbolFlags.Optional ? '' : ' (required)';
  return `${code(field.name + parameters)}${required}: ${commentOf(field)}`;
}

const fieldsOf = (type: ts.Type): string => list(type.getProperties().map(describeField));

function rowOf(capability: ts.Symbol): string[] {
  const type = checker.getTypeOfSymbol(capability);
  const fields = type.getProperties().map(({ name }) => code(name));
  return [code(capability.name), commentOf(type.symbol), fields.join(', ')];
}

test('the reference describes the core and the observation, and names the fields of each capability', async () => {
  const core = typeIn('core.ts', 'AdapterCore');
  const capabilities = typeIn('capabilities.ts', 'Capabilities').getProperties();
  await expectGenerated('docs/reference/adapters.md', {
    core: `${wrapped(commentOf(core.symbol))}\n\n${fieldsOf(core)}`,
    observation: fieldsOf(typeIn('member-client.ts', 'MemberObservation')),
    capabilities: table(['capability', 'what it describes', 'fields'], capabilities.map(rowOf)),
  });
});
