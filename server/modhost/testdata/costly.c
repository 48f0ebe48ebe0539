// A module whose values claim to be large. Saving or freeing one lasts while the file "hold" exists in the server's
// folder, and logs that it has begun.
#include <unistd.h>

#include "valkeymodule.h"

enum { PARTS = 64, PART_BYTES = 16 << 10, BALLAST_BYTES = 32 << 20 };

static void *type;
static int reads_keys;

static void hold(const char *what) {
	ValkeyModule_Log(NULL, "warning", "%s has begun", what);
	while (access("hold", F_OK) == 0) usleep(1000);
}

static long long *create(long long n) {
	long long *value = ValkeyModule_Alloc(BALLAST_BYTES);
	*value = n;
	return value;
}

static void save(void *io, long long *value) {
	static char part[PART_BYTES];
	for (int i = 0; i < PARTS; i++) ValkeyModule_SaveStringBuffer(io, part, sizeof part);
	hold("saving");
	int found = !reads_keys || ValkeyModule_KeyExists(ValkeyModule_GetContextFromIO(io), ValkeyModule_GetKeyNameFromIO(io));
	ValkeyModule_SaveSigned(io, found ? *value : -1);
}

static void *load(void *io, int version) {
	for (int i = 0; i < PARTS; i++) ValkeyModule_Free(ValkeyModule_LoadStringBuffer(io, NULL));
	return create(ValkeyModule_LoadSigned(io));
}

static void release(void *value) {
	hold("freeing");
	ValkeyModule_Free(value);
}

static size_t effort(ValkeyModuleString *key, void *value) { return 1 << 20; }

// costly.incr KEY
static int incr(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	ValkeyModule_AutoMemory(ctx);
	ValkeyModuleKey *key = ValkeyModule_OpenKey(ctx, argv[1], VALKEYMODULE_WRITE);
	if (!ValkeyModule_KeyType(key)) ValkeyModule_ModuleTypeSetValue(key, type, (uintptr_t)create(0));
	ValkeyModule_ReplicateVerbatim(ctx);
	return ValkeyModule_ReplyWithLongLong(ctx, ++*(long long *)ValkeyModule_ModuleTypeGetValue(key));
}

// With an argument, the save callback reads the keyspace.
int ValkeyModule_OnLoad(ValkeyModuleCtx *ctx, ValkeyModuleString **argv, int argc) {
	if (ValkeyModule_Init(ctx, "costly", 1, VALKEYMODULE_APIVER_1)) return VALKEYMODULE_ERR;
	struct {
		uint64_t version;
		void *load, *save, *rewrite, *usage, *digest, *free, *load_aux, *save_aux;
		int aux_places;
		void *effort, *unlink, *copy, *defragment;
	} methods = {.version = 3, .load = load, .save = save, .free = release, .effort = effort};
	type = ValkeyModule_CreateDataType(ctx, "test-cost", 0, &methods);
	reads_keys = argc > 0;
	return ValkeyModule_CreateCommand(ctx, "costly.incr", incr, "write", 1, 1, 1);
}
