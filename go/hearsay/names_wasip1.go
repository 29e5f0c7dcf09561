package hearsay

import "unsafe"

// See extensions/go/services/address-book.ts.
//
//go:wasmimport hearsay member_name
func simMemberName(address unsafe.Pointer, addressLength uint32, name unsafe.Pointer, capacity uint32) uint32

// memberName copies as much of the name as fits, and returns its length.
func memberName(address string, name []byte) int {
	return int(simMemberName(unsafe.Pointer(unsafe.StringData(address)), uint32(len(address)), unsafe.Pointer(&name[0]), uint32(len(name))))
}
