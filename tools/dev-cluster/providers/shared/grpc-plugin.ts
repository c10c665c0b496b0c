// Startup code for the providers and the language host. Each serves gRPC on a free loopback port and prints the port as
// the first line of stdout, where the engine reads it. Nothing else may be written to stdout.
import * as grpc from "@grpc/grpc-js";

const MAX_MESSAGE = 400 * 1024 * 1024;

const OPTIONS = {
    "grpc.max_receive_message_length": MAX_MESSAGE,
    "grpc.max_send_message_length": MAX_MESSAGE,
};

/** Serves `implementation` and prints the port. `onStop` can stop child processes when the engine ends this one. */
export async function servePlugin(
    service: grpc.ServiceDefinition,
    implementation: grpc.UntypedServiceImplementation,
    onStop: () => void = () => undefined,
): Promise<void> {
    const server = new grpc.Server(OPTIONS);
    server.addService(service, implementation);
    const port = await new Promise<number>((resolve, reject) => {
        server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, bound) =>
            error ? reject(error) : resolve(bound),
        );
    });
    for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
        process.on(signal, () => {
            onStop();
            process.exit(0);
        });
    }
    process.on("exit", onStop);
    endWithParent();
    process.stdout.write(`${port}\n`);
}

/** Exits when the parent process changes, because an engine that was killed cannot stop its providers. */
function endWithParent(): void {
    const parent = process.ppid;
    setInterval(() => process.ppid === parent || process.exit(0), 1000).unref();
}

/** The engine's address is the first argument that is not a flag. */
export function engineAddress(args: readonly string[]): string | undefined {
    return args.find((arg) => !arg.startsWith("-"));
}

/** Converts an error to a gRPC error. The user sees the message, so it must not contain secrets. */
export function grpcError(error: unknown, code: grpc.status = grpc.status.UNKNOWN): grpc.ServiceError {
    const message = error instanceof Error ? error.message : String(error);
    return Object.assign(new Error(message), { code, details: message, metadata: new grpc.Metadata() });
}

type Handler<Request, Response> = (
    request: Request,
    call: grpc.ServerUnaryCall<Request, Response>,
) => Promise<Response> | Response;

/** Wraps an async function as a unary gRPC method. A gRPC error keeps its code and details. */
export function unary<Request, Response>(handler: Handler<Request, Response>): grpc.UntypedHandleCall {
    const method: grpc.handleUnaryCall<Request, Response> = (call, callback) => {
        Promise.resolve()
            .then(() => handler(call.request, call))
            .then(
                (response) => callback(null, response),
                (error) => callback(isServiceError(error) ? error : grpcError(error), null),
            );
    };
    return method;
}

function isServiceError(error: unknown): error is grpc.ServiceError {
    return error instanceof Error && "details" in error && "metadata" in error;
}
