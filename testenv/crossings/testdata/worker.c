// A module whose writes come from threads: one for each blocked client, and one that no client has asked for.
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "valkeymodule.h"

enum { FLAG_PRIMARY = 1 << 2, WORK_MICROS_MAX = 150000, TICK_MICROS = 20000 };
enum { OPTION_ASYNC_LOAD = 1 << 2, OPTION_ATOMIC_SLOT_MIGRATION = 1 << 5 };

struct request {
	ValkeyModuleBlockedClient *client;
	char *key;
	char *member;
};

static void *serve(void *argument) {
	struct request *request = argument;
	ValkeyModuleCtx *ctx = ValkeyModule_GetThreadSafeContext(request->client);
	usleep(random() % WORK_MICROS_MAX);
	ValkeyModule_ThreadSafeContextLock(ctx);
	ValkeyModuleCallReply *reply = ValkeyModule_Call(ctx, "SADD", "cc!E", request->key, request->member);
	ValkeyModule_ReplyWithCallReply(ctx, reply);
	ValkeyModule_FreeCallReply(reply);
	ValkeyModule_ThreadSafeContextUnlock(ctx);
	ValkeyModule_FreeThreadSafeContext(ctx);
	ValkeyModule_UnblockClient(request->client, NULL);
	ValkeyModule_Free(request->key);
	ValkeyModule_Free(request->member);
	ValkeyModule_Free(request);
	return NULL;
}

// WORKER.SADD key member: SADD, a little later.
static int sadd(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	if (argc != 3) return ValkeyModule_WrongArity(ctx);
	struct request *request = ValkeyModule_Alloc(sizeof *request);
	request->key = ValkeyModule_Strdup(ValkeyModule_StringPtrLen(argv[1], NULL));
	request->member = ValkeyModule_Strdup(ValkeyModule_StringPtrLen(argv[2], NULL));
	request->client = ValkeyModule_BlockClient(ctx, NULL, NULL, NULL, 0);
	pthread_t thread;
	if (pthread_create(&thread, NULL, serve, request)) abort();
	pthread_detach(thread);
	return VALKEYMODULE_OK;
}

// Counts on a primary while clients keep the key {x}busy alive, so that the data settles when they stop.
static void *tick(void *ctx) {
	for (;;) {
		usleep(TICK_MICROS);
		ValkeyModule_ThreadSafeContextLock(ctx);
		if (ValkeyModule_GetContextFlags(ctx) & FLAG_PRIMARY) {
			ValkeyModuleCallReply *busy = ValkeyModule_Call(ctx, "EXISTS", "cE", "{x}busy");
			if (ValkeyModule_CallReplyInteger(busy) == 1) {
				ValkeyModule_FreeCallReply(ValkeyModule_Call(ctx, "INCR", "c!E", "{x}ticks"));
			}
			ValkeyModule_FreeCallReply(busy);
		}
		ValkeyModule_ThreadSafeContextUnlock(ctx);
	}
	return NULL;
}

int ValkeyModule_OnLoad(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	if (ValkeyModule_Init(ctx, "worker", 1, VALKEYMODULE_APIVER_1)) return VALKEYMODULE_ERR;
	// Without OPTION_ASYNC_LOAD a full sync goes through a file, for which a tight disk has no room.
	ValkeyModule_SetModuleOptions(ctx, OPTION_ASYNC_LOAD | OPTION_ATOMIC_SLOT_MIGRATION);
	pthread_t thread;
	if (pthread_create(&thread, NULL, tick, ValkeyModule_GetDetachedThreadSafeContext(ctx))) return VALKEYMODULE_ERR;
	return ValkeyModule_CreateCommand(ctx, "worker.sadd", sadd, "write", 1, 1, 1);
}
