/**
 * A sandboxed worker that runs tests on request and replies with the first failure. It stays alive, because starting
 * Node.js and mocha takes ten times as long as the tests of most mutants.
 */
import Mocha from "mocha";
import * as path from "path";

import { cleanUp, LIMIT } from "./functions";
import { Units } from "../../../tools/test-runner/mutations/units";
import type { Answer, Failure, Question } from "../../../tools/test-runner/mutations/runner";

async function answer({ files, grep, seconds, notes }: Question): Promise<Answer> {
    LIMIT.seconds = seconds;
    const mocha = new Mocha({ bail: true, timeout: 0, reporter: Mocha.reporters.Base, grep: new RegExp(grep ?? "") });
    files.forEach((file) => mocha.addFile(path.resolve(file)));
    const units = new Units(notes);
    let failure: Failure | undefined;
    await new Promise((ended) => {
        mocha
            .run(ended)
            .on("test end", (test) => units.note(test))
            .on("fail", (test, error: Error) => {
                const timedOut = error.message.includes("ETIMEDOUT");
                failure ??= { title: test.fullTitle(), unit: Units.of(test).title, timedOut };
            });
    });
    mocha.dispose();
    cleanUp();
    return { failure, units: units.all };
}

/** Exits explicitly, because mocha intercepts uncaught errors. */
function breakOff(error: Error): never {
    console.error(error);
    process.exit(1);
}

process.on("message", (question: Question) => void answer(question).then((told) => process.send!(told), breakOff));
process.on("disconnect", () => process.exit());
