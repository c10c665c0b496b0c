// Asks the compiler about the types in components/etcd-cluster/contract/, which do not exist at run time.
import * as path from "path";

import ts from "typescript";

const CONTRACT = path.join(__dirname, "../../components/etcd-cluster/contract");
const FILE = path.join(CONTRACT, "under-test.ts");
const OPTIONS: ts.CompilerOptions = { strict: true, lib: ["lib.es5.d.ts"], types: [] };

/** A type, as the name of its file in the contract and its own name. */
export type TypeName = [file: string, name: string];

function compile([file, name]: TypeName, value: string): { program: ts.Program; source: ts.SourceFile } {
    const text = `export const value: import("./${file}").${name} = ${value};`;
    const host = ts.createCompilerHost(OPTIONS);
    const program = ts.createProgram([FILE], OPTIONS, {
        ...host,
        getSourceFile: (each, version) =>
            each === FILE ? ts.createSourceFile(FILE, text, version) : host.getSourceFile(each, version),
    });
    return { program, source: program.getSourceFile(FILE)! };
}

/** The compiler's errors for a literal of this type, such as an unknown key or a value in another format. */
export function typeErrors(type: TypeName, value: object): string[] {
    const { program, source } = compile(type, JSON.stringify(value));
    return program.getSemanticDiagnostics(source).map((each) => ts.flattenDiagnosticMessageText(each.messageText, " "));
}

/** The keys of a type, with N for a number. */
export function keysOf(type: TypeName): string[] {
    const { program, source } = compile(type, "null!");
    const checker = program.getTypeChecker();
    const [value] = checker.getExportsOfModule(checker.getSymbolAtLocation(source)!);
    const found = checker.getTypeOfSymbol(value!);
    const patterns = checker.getIndexInfosOfType(found).map(({ keyType }) => (keyType as ts.TemplateLiteralType).texts);
    return [...found.getProperties().map(({ name }) => name), ...patterns.map((texts) => texts.join("N"))];
}
