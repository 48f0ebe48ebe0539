// A module that writes in the background, in every way that the API has, and never looks at a result.
#include <pthread.h>
#include <string.h>

#include "valkeymodule.h"

#define COMMAND(name) static int name(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc)

enum { OPEN_FOR_WRITING = 3 };

static ValkeyModuleBlockedClient *client;
static ValkeyModuleCtx *detached;
static char way[16];
static long long finished;

static int goes_by(const char *name) {
	return strcmp(way, name) == 0;
}

// Writes two keys of one slot.
static void store(ValkeyModuleCtx *ctx) {
	ValkeyModuleString *name = ValkeyModule_CreateString(NULL, "k", 1);
	ValkeyModuleKey *key = ValkeyModule_OpenKey(ctx, name, OPEN_FOR_WRITING);
	ValkeyModule_StringSet(key, name);
	ValkeyModule_CloseKey(key);
	ValkeyModule_Replicate(ctx, "SET", "ss", name, name);
	ValkeyModule_FreeString(NULL, name);
	ValkeyModule_FreeCallReply(ValkeyModule_Call(ctx, "INCR", "c!", "{k}n"));
}

static void on_timer(ValkeyModuleCtx *ctx, void *unused) {
	store(ctx);
	ValkeyModule_UnblockClient(client, &finished);
}

static void on_event(void *unused) {
	on_timer(detached, NULL);
}

static void *work(void *unused) {
	ValkeyModuleCtx *ctx = ValkeyModule_GetThreadSafeContext(goes_by("thread") ? client : NULL);
	ValkeyModule_ThreadSafeContextLock(ctx);
	on_timer(ctx, NULL);
	ValkeyModule_ThreadSafeContextUnlock(ctx);
	ValkeyModule_FreeThreadSafeContext(ctx);
	return NULL;
}

COMMAND(answer) {
	if (goes_by("reply")) store(ctx);
	return ValkeyModule_ReplyWithSimpleString(ctx, "stored");
}

static void count_finished(ValkeyModuleCtx *ctx, void *unused) {
	finished++;
}

// DECLARED k, UNDECLARED k: waits until GO has had the keys written.
COMMAND(wait_for_go) {
	client = ValkeyModule_BlockClient(ctx, answer, NULL, count_finished, 0);
	return VALKEYMODULE_OK;
}

// GO thread|detached|timer|event|reply: replies what AvoidReplicaTraffic says.
COMMAND(go) {
	pthread_t thread;
	strncpy(way, ValkeyModule_StringPtrLen(argv[1], NULL), sizeof way - 1);
	if (goes_by("timer")) ValkeyModule_CreateTimer(ctx, 0, on_timer, NULL);
	else if (goes_by("event")) ValkeyModule_EventLoopAddOneShot(on_event, NULL);
	else if (goes_by("reply")) ValkeyModule_UnblockClient(client, &finished);
	else if (!pthread_create(&thread, NULL, work, NULL)) pthread_detach(thread);
	return ValkeyModule_ReplyWithLongLong(ctx, ValkeyModule_AvoidReplicaTraffic());
}

COMMAND(at_once) {
	store(ctx);
	return ValkeyModule_ReplyWithSimpleString(ctx, "stored");
}

COMMAND(count) {
	return ValkeyModule_ReplyWithLongLong(ctx, finished);
}

int ValkeyModule_OnLoad(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	if (ValkeyModule_Init(ctx, "careless", 1, VALKEYMODULE_APIVER_1)) return VALKEYMODULE_ERR;
	detached = ValkeyModule_GetDetachedThreadSafeContext(ctx);
	return ValkeyModule_CreateCommand(ctx, "declared", wait_for_go, "write", 1, 1, 1) ||
	       ValkeyModule_CreateCommand(ctx, "undeclared", wait_for_go, "", 1, 1, 1) ||
	       ValkeyModule_CreateCommand(ctx, "declared.now", at_once, "write", 0, 0, 0) ||
	       ValkeyModule_CreateCommand(ctx, "undeclared.now", at_once, "", 0, 0, 0) ||
	       ValkeyModule_CreateCommand(ctx, "go", go, "", 0, 0, 0) ||
	       ValkeyModule_CreateCommand(ctx, "finished", count, "", 0, 0, 0);
}
