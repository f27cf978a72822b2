//go:build linux

package e2e_test

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"
)

// Sizes of headers without options, and flags of TCP.
const (
	ipHeader, tcpHeader         = 20, 20
	tcpSYN, tcpRST, tcpACK byte = 0x02, 0x04, 0x10
)

// resets returns the packets with which a firewall ends the TCP connection of an IPv4 packet: one for its sender, and one for
// its receiver if that knows the connection. Each is nil if there is none.
func resets(packet []byte) (toSender, toReceiver []byte) {
	tcp := packet[min(4*int(packet[0]&0xf), len(packet)):]
	if packet[9] != unix.IPPROTO_TCP || len(tcp) < tcpHeader || tcp[13]&tcpRST != 0 {
		return nil, nil
	}
	addresses, ports := slices.Concat(packet[16:20], packet[12:16]), slices.Concat(tcp[2:4], tcp[0:2])
	sequence, acknowledged := binary.BigEndian.Uint32(tcp[4:]), binary.BigEndian.Uint32(tcp[8:])
	if tcp[13]&(tcpSYN|tcpACK) == tcpSYN {
		return reset(addresses, ports, 0, sequence+1, tcpRST|tcpACK), nil
	}
	return reset(addresses, ports, acknowledged, 0, tcpRST), reset(packet[12:20], tcp[0:4], sequence, 0, tcpRST)
}

// reset returns an IPv4 packet with a TCP header. addresses and ports have the source first.
func reset(addresses, ports []byte, sequence, acknowledged uint32, flags byte) []byte {
	tcp := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(slices.Clone(ports), sequence), acknowledged)
	tcp = append(tcp, tcpHeader/4<<4, flags, 0, 0, 0, 0, 0, 0)
	binary.BigEndian.PutUint16(tcp[16:], checksum(slices.Concat(addresses, []byte{0, unix.IPPROTO_TCP, 0, tcpHeader}, tcp)))
	ip := append([]byte{4<<4 | ipHeader/4, 0, 0, ipHeader + tcpHeader, 0, 0, 0, 0, 64, unix.IPPROTO_TCP, 0, 0}, addresses...)
	binary.BigEndian.PutUint16(ip[10:], checksum(ip))
	return append(ip, tcp...)
}

// checksum returns the Internet checksum of an even number of bytes.
func checksum(data []byte) uint16 {
	var sum uint32
	for word := range slices.Chunk(data, 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}
