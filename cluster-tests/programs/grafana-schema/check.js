// Checks dashboards against Grafana's schema: node check.js FILE...
// Prints a line for each mismatch, and then exits with 1.
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

// The compiler refuses unknown fields only in a literal. So each dashboard becomes a module, in memory.
const modules = new Map(process.argv.slice(2).map(file => [
  fileURLToPath(new URL(`${basename(file)}.ts`, import.meta.url)),
  `export const dashboard: import('./schema').Dashboard = ${readFileSync(file, 'utf8')}`,
]));
const options = { strict: true, skipLibCheck: true, types: [], lib: ['lib.es5.d.ts'], module: ts.ModuleKind.Preserve };
const host = ts.createCompilerHost(options);
host.readFile = file => modules.get(file) ?? ts.sys.readFile(file);

const mismatches = ts.getPreEmitDiagnostics(ts.createProgram([...modules.keys()], options, host));
for (const { file, start, messageText } of mismatches) {
  const place = file ? `${basename(file.fileName, '.ts')}:${file.getLineAndCharacterOfPosition(start).line + 1}` : 'options';
  console.log(`${place}: ${ts.flattenDiagnosticMessageText(messageText, ' ').replaceAll(/\s+/g, ' ')}`);
}
process.exitCode = mismatches.length === 0 ? 0 : 1;
