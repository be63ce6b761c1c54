#include "textflag.h"

// func DIT() bool
TEXT ·DIT(SB), NOSPLIT, $0-1
	MRS  DIT, R0
	LSR  $24, R0
	MOVB R0, ret+0(FP)
	RET
